package cli

import (
	"encoding/json"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/tests/golden"
)

// TestHelpNamesExistingMetrics reads the list that a test of node/monitor/observe keeps.
func TestHelpNamesExistingMetrics(t *testing.T) {
	list, err := os.ReadFile("../node/monitor/observe/testdata/metrics.txt")
	if err != nil {
		t.Fatal(err)
	}
	const page = "docs/guides/prometheus.md"
	guide, err := os.ReadFile("../" + page)
	if err != nil {
		t.Fatal(err)
	}
	exists := map[string]bool{}
	for line := range strings.SplitSeq(strings.TrimSpace(string(list)), "\n") {
		name, kind, _ := strings.Cut(strings.TrimPrefix(line, "# TYPE "), " ")
		if !strings.Contains(string(guide), "`"+name+"`") {
			t.Errorf("%s does not list %s", page, name)
		}
		exists[name] = kind != "histogram"
		for _, part := range []string{"_bucket", "_sum", "_count"} {
			exists[name+part] = kind == "histogram"
		}
	}
	texts := map[string]string{page: string(guide)}
	for _, name := range []string{"grafana.json", "prometheus-rules.yaml"} {
		texts[name], _ = topic(name)
	}
	if !json.Valid([]byte(texts["grafana.json"])) {
		t.Error("grafana.json is no JSON")
	}
	for name, text := range texts {
		used := regexp.MustCompile(`lanjobs_[a-z_]+`).FindAllString(text, -1)
		if len(used) < 10 {
			t.Errorf("%s names %d metrics", name, len(used))
		}
		for _, metric := range used {
			_, whole := exists[metric] // only docs may name a histogram without a suffix such as _bucket
			if !exists[metric] && !(whole && strings.HasPrefix(name, "docs/")) {
				t.Errorf("%s names %s, which does not exist", name, metric)
			}
		}
	}
}

// cli/tests/rules runs the examples in PowerShell. This shows that each way to the help rewrites them.
func TestHelpOnWindowsIsWrittenForPowerShell(t *testing.T) {
	con := newConsole(t)
	con.w.Machine.GOOS = "windows"
	for line, example := range map[string]string{
		"run --help":     `-- ffmpeg -i "{}" "{/.}.mp4"`,
		"help all":       "lanjobs run -- hostname ",
		"help submit":    "\n  $id = lanjobs submit job.yaml\n",
		"help schedules": "--schedule '0 3 * * *' -- `\n",
		"help uninstall": "\n  lanjobs service uninstall\n",
	} {
		con.expect(exit.Done, strings.Fields(line)...)
		con.wants(line, con.out.String(), example)
	}
	for _, name := range []string{"job.yaml", "job.schema.json", "grafana.json", "prometheus-rules.yaml"} {
		con.expect(exit.Done, "help", name)
		file, _ := topic(name)
		if con.out.String() != con.w.Screen.Out().Text(file) {
			t.Errorf("%s is another file on Windows", name)
		}
	}
}

// The manual page has every command that is not hidden.
func TestManPageHasEveryCommand(t *testing.T) {
	con := newConsole(t)
	con.expect(exit.Done, "man")
	page := con.out.String()
	if !strings.HasPrefix(page, ".TH lanjobs 1\n") {
		t.Errorf("no page of section 1:\n%.200s", page)
	}
	for path, cmd := range leaves(Tree(), "") {
		if strings.Contains(page, ".SH lanjobs "+path+"\n") == cmd.Hidden {
			t.Errorf("%s: on the page %v", path, cmd.Hidden)
		}
	}
}

// TestGoldenHelp compares the help of every command.
func TestGoldenHelp(t *testing.T) {
	con := newConsole(t)
	var all strings.Builder
	con.expect(exit.Done)
	all.WriteString("$ lanjobs\n" + con.out.String() + "\n")
	commands := leaves(Tree(), "")
	for _, path := range slices.Sorted(maps.Keys(commands)) {
		if commands[path].Hidden {
			continue
		}
		con.expect(exit.Done, append(strings.Fields(path), "--help")...)
		all.WriteString("$ lanjobs " + path + " --help\n" + con.out.String() + "\n")
	}
	golden.Compare(t, "help.txt", all.String())
	for _, name := range topicNames() {
		con.expect(exit.Done, "help", name)
		if len(con.out.String()) < 200 {
			t.Errorf("help %s says little: %s", name, con.out)
		}
	}
}
