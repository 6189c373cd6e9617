//go:build unix

package rules

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"lanjobs/task/spec/runline"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/task/text/paste"
)

// notForWindows has the starts of the commands that are never meant for a Windows PC, by their file or folder.
var notForWindows = map[string][]string{
	// Windows gets another text, or never gets there.
	"cli/commands/access/login.go": {"sudo "},
	"cli/commands/access/sudo.go":  {"sudo "},
	"cli/commands/nodeadmin":       {"sudo ", "%slanjobs ", "crontab ", "export "},
	"cli/client":                   {"sudo "},
	"cli/localnode/host/host.go":   {"sudo "},
	"cli/commands/jobs/logs.go":    {"lanjobs logs ... | grep "},
	"cli/commands/run/typed":       {"printf "},
	"cli/guess/cmdline":            {"printf ", "chmod "},
	"node/machine/doctor":          {"sudo ", "chmod ", "xattr ", "lanjobs service uninstall --user && "},
	"node/members/admission":       {"sudo "},
	"task/spec/jobfile/disk.go":    {"ln "},
	"task/system/macos":            {"sudo "},
	"task/system/firewall":         {"sudo "},
	"cli/commands/crontab":         {"crontab ", "sudo crontab "},
	"task/spec/validate/batch.go":  {"while "},                    // a line for a script of sh
	"cli/guess/shells.go":          {"lanjobs task checkpoint <"}, // a line for a script of sh
	"task/level.go":                {"sudo "},                     // the system of a member that is too old is not known there
}

// commandsForWindows returns the literal commands of the program that a Windows PC may show.
func commandsForWindows(t *testing.T) (all []literal) {
	for _, l := range literals(t) {
		isForWindows := marking.MatchString(l.call)
		for place, starts := range notForWindows {
			hasStart := func(start string) bool { return strings.HasPrefix(l.text, start) }
			isForWindows = isForWindows && !(within(l.file, place) && slices.ContainsFunc(starts, hasStart))
		}
		if isForWindows {
			all = append(all, l)
		}
	}
	if len(all) < 300 {
		t.Fatalf("only %d commands were found", len(all))
	}
	return all
}

// faultsOnWindows has what a PC would refuse or garble. CI has only PowerShell 7 on Linux, which would accept all of it.
var faultsOnWindows = map[string]*regexp.Regexp{
	"5.1 has no && and ||":                   regexp.MustCompile(`&&|\|\|`),
	"5.1 drops an empty word; write --flag=": regexp.MustCompile(` (""|'')( |$)`),
	"5.1 drops a quote inside a word":        regexp.MustCompile(`'[^']*"[^']*'`),
	"5.1 passes ~ on as it is":               regexp.MustCompile(` ~/`),
	"in 5.1, curl is Invoke-WebRequest":      regexp.MustCompile(`(^|[|;] )curl `),
	"Windows lacks this program":             regexp.MustCompile(`(^|[|;] )(sudo|export|printf|grep|chmod|ln|crontab|for|while) `),
}

func TestCommandsForWindowsNeedNeitherUnixNorPowerShell7(t *testing.T) {
	tier.Medium(t)
	for _, l := range commandsForWindows(t) {
		for fault, pattern := range faultsOnWindows {
			if pattern.MatchString(l.text) {
				t.Errorf("%s: %s: %s", l.place, fault, l.text)
			}
		}
	}
}

// No command runs. PowerShell passes on the words of a simple one, and only parses the others.
func TestPowerShellReadsEveryPrintedCommand(t *testing.T) {
	tier.Medium(t)
	const standIn = "STAND_IN"
	var lines, wants, places []string
	seen := map[string]bool{}
	for _, l := range commandsForWindows(t) {
		if seen[l.text] {
			continue
		}
		seen[l.text] = true
		value := awkwardOnWindows[len(lines)%len(awkwardOnWindows)]
		if strings.Contains(l.text, "%s/") { // PowerShell would split "a b"/c, but the IDs of jobs and the names of stages need no quotes
			value = "j7k3q9"
		}
		typed := paste.Plain(l.with(paste.PowerShell, value))
		words, err := runline.Split(paste.Plain(l.with(paste.Unix, standIn))) // it refuses operators
		line := printWords + typed
		want := strings.ReplaceAll(strings.Join(words, "\x00")+"\x00", standIn, value)
		if err != nil {
			line, want = "$null = { "+typed+" }", ""
		}
		lines, wants, places = append(lines, line), append(wants, want), append(places, l.place)
	}
	for i, answer := range typeIntoPowerShell(t, t.TempDir(), "", lines) {
		if answer != wants[i] {
			t.Errorf("%s: %s prints %q, want %q", places[i], lines[i], answer, wants[i])
		}
	}
}
