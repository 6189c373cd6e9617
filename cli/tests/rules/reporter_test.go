package rules

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// namesStandardError matches the ways in which code can get at standard error.
var namesStandardError = regexp.MustCompile(`\b(os|[sS]creen|s)\.Stderr\b|\blog\.(Print|Fatal)|\bprintln\(`)

// besideTheReporter lists the files that use standard error for something else than lanjobs' own lines, with how often they name it, and why.
var besideTheReporter = map[string]struct {
	uses int
	why  string
}{
	"cli/main.go":                           {9, "it describes the real terminal, and prints the final error"},
	"cli/command/ask.go":                    {3, "it ends the line of a question"},
	"cli/commands/nodeadmin/recover.go":     {1, "its question has a table"},
	"cli/commands/nodeadmin/joininstall.go": {2, "another lanjobs installs the service"},
	"cli/commands/nodeadmin/launch.go":      {1, "the log of the node"},
	"cli/commands/nodeadmin/serve.go":       {4, "the log of the node"},
	"cli/commands/machines/ui.go":           {1, "the log of the dashboard"},
	"cli/jobwork/follow/sink.go":            {1, "the output of tasks"},
	"cli/commands/run/syncprint.go":         {1, "the output of tasks"},
	"cli/commands/run/syncseries.go":        {1, "it asks which file that is"},
	"cli/commands/run/series/log.go":        {2, "it compares that file with the inputs"},
	"cli/handover_windows.go":               {1, "another version of lanjobs takes over"},
	"cli/help.go":                           {1, "lanjobs man starts man"},
	"cli/system/editor.go":                  {2, "the editor uses the terminal"},
}

func TestOnlyTheReporterWritesToStandardError(t *testing.T) {
	sources := sourcesIn(t, "cli")
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		if within(name, "cli/tests cli/packaging cli/terminal/report cli/terminal/screen") {
			continue
		}
		found := namesStandardError.FindAllString(sources[name], -1)
		allowed := besideTheReporter[name]
		if len(found) != allowed.uses {
			t.Errorf("%s names standard error %d times (%s), but the list has %d (%s). Hand a fact to Call.Report instead",
				name, len(found), strings.Join(found, ", "), allowed.uses, allowed.why)
		}
	}
}
