package commands

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport/apitest"
)

// piped submits a command with a text on standard input, and returns the job's stage.
func piped(t *testing.T, b *fakeMachine, stdin string, line ...string) task.StageSpec {
	t.Helper()
	b.w.Input.Stdin = strings.NewReader(stdin)
	return quick(t, b, line...).Stages[0]
}

func (b *fakeMachine) mkdir(name string) string {
	b.t.Helper()
	if err := os.Mkdir(filepath.Join(b.w.Input.Dir, name), 0o700); err != nil {
		b.t.Fatal(err)
	}
	return name
}

func TestRunReadsAList(t *testing.T) {
	b := newFakeMachine(t)
	st := piped(t, b, "a b\r\nc", "--lines", "-", "-j9", "--", "echo")
	if !slices.Equal(st.Items, []string{"a b", "c"}) || st.Parallelism != 2 || !slices.Equal(st.Command, []string{"echo", "${LANJOBS_ITEM}"}) {
		t.Errorf("%+v", st)
	}
	if st = piped(t, b, "a\nb\x00c\x00", "--lines", "-", "-0", "--", "echo"); !slices.Equal(st.Items, []string{"a\nb", "c"}) {
		t.Errorf("%q", st.Items)
	}
	b.write("list.txt", "a\n\nb\n")
	if spec := quick(t, b, "--lines", "list.txt", "--name", "mine", "--", "echo"); spec.Name != "mine" || !slices.Equal(spec.Stages[0].Items, []string{"a", "b"}) {
		t.Errorf("%+v", spec)
	}
}

func TestRunTakesTheNamesThatAShellMakesOfAPattern(t *testing.T) {
	b := newFakeMachine(t)
	for _, name := range []string{"a.png", "b [1].png", "b 1.png", "c.jpg"} {
		b.write(name, "")
	}
	b.write(filepath.Join(b.mkdir("dir"), "d.png"), "")
	want := []string{"a.png", "b 1.png", "b [1].png", "c.jpg"}
	for _, line := range [][]string{
		{"--each", "*.png", "--each", "*.jpg"},
		{"--each", "*.{png,jpg}"},
		{"--each", "a.png", "b [1].png", "b 1.png", "c.jpg", "dir"},
		{"--each", "c.jpg", "*.png"},
	} {
		if st := quick(t, b, append(line, "--", "wc")...).Stages[0]; !slices.Equal(st.Items, want) {
			t.Errorf("%q: %q", line, st.Items)
		}
		if slices.Contains(line, "dir") != strings.Contains(b.err.String(), "left out: dir") {
			t.Errorf("%q: %s", line, b.err)
		}
	}
}

func TestRunTakesMoreNamesThanAJobFileHolds(t *testing.T) {
	tier.Slow(t)
	b := newFakeMachine(t)
	line := []string{"--each"}
	for i := range 2000 {
		line = append(line, b.write(fmt.Sprintf("%0200d", i), ""))
	}
	if st := quick(t, b, append(line, "--", "wc")...).Stages[0]; !slices.Equal(st.Items, line[1:]) {
		t.Errorf("%d items", len(st.Items))
	}
}

func TestRunRefusesWhatIsUnclear(t *testing.T) {
	b := newFakeMachine(t)
	b.write("a.txt", "1\n")
	b.write(b.mkdir("x")+"/clip.mov", "x")
	b.write(b.mkdir("y")+"/clip.mov", "y")
	for line, want := range map[string]string{
		"--lines a.txt --lines b.txt -- echo":                 "one list",
		"--each a.txt --each - -- echo":                       "one list",
		"--lines a.txt --no-header -- echo":                   "--csv",
		"--results {}.out -- true":                            "no list",
		"--each a.txt --results a.out b.out -- cat":           "quotes",
		"--here --files a.txt -- true":                        "private",
		"--setup-files a.txt -- true":                         "--setup SCRIPT",
		"--name a --set name=b -- true":                       "--set name and --name",
		"--set name= -- true":                                 "name",
		"--set run=x -- true":                                 "--set run",
		"--set schedule.every=1h -- true":                     "--detach",
		"--set timeout=soon -- true":                          "--set timeout=soon",
		"--set retry.atempts=2 -- true":                       "retry.attempts",
		"--retries 3 -- true":                                 "--set retry.attempts=3",
		"--cpu 4 -- true":                                     "--set resources.cpu=4",
		"--halt now,fail=1 -- true":                           "--set success.fail_fast=true",
		"--each */*.mov --results {/.}.mp4 -- cp {} {/.}.mp4": "write {.}.mp4 instead",
		"--each */*.mov --results *.mp4 -- cp {} {/.}.mp4":    "write {.}.mp4 instead",
		"--here job.yaml":                                     "only applies to a command",
	} {
		if b.expect(exit.BadUsage, strings.Fields("run "+line)...); !strings.Contains(b.err.String(), want) || len(b.api.jobs) > 0 {
			t.Errorf("%s: %s", line, b.err)
		}
	}
}

func TestRunSetsAnyKey(t *testing.T) {
	b := newFakeMachine(t)
	st := piped(t, b, "a\nb\nc\n", strings.Fields("--lines - --set retry.attempts=3 --set timeout=1h --set resources.cpu=4 --set shards.size=2 --set env.KEY=secret -- echo")...)
	if st.Retry.Attempts != 3 || st.Timeout != task.Hour || st.Resources.MilliCPU != 4000 || st.Shards != 2 || !st.TakesAllItems() {
		t.Errorf("%+v", st)
	}
	if spec := b.api.jobs[0].spec; !spec.FromCommand || !strings.Contains(spec.Source, "\ntimeout: 1h\n") || strings.Contains(spec.Source, "secret") {
		t.Errorf("%t\n%s", spec.FromCommand, spec.Source)
	}
}

func TestDryRunPrintsTheCommandsAndSubmitsNothing(t *testing.T) {
	b := newFakeMachine(t)
	b.write("w.sh", "echo")
	b.mkdir("in")
	b.write("in/b c.mov", "film")
	for i := range 10 {
		b.write(fmt.Sprintf("in/x%d.mov", i), "")
	}
	b.expect(exit.Done, "run", "--dry-run", "--each", "in/*.mov", "--files", "w.sh", "--results", "*.mkv", "--", "sh", "w.sh", "{}", "{/.}.mkv")
	for _, want := range []string{"11 times", "private folder", "sent: w.sh", "\nsh w.sh 'in/b c.mov' 'b c.mkv'\n", "and 1 more"} {
		b.wants("stdout", b.out.String(), want)
	}
	if slices.ContainsFunc(b.api.Requests, func(r apitest.Request) bool { return r.Method != "GET" }) {
		t.Errorf("%+v", b.api.Requests)
	}
}

func TestSkipExistingNamesInputsThatAreNewerThanTheirResults(t *testing.T) {
	b := newFakeMachine(t)
	for name, date := range map[string]int64{"old.in": 1, "old.out": 2, "edited.in": 3, "edited.out": 2, "new.in": 1} {
		b.write(name, "")
		if err := os.Chtimes(filepath.Join(b.w.Input.Dir, name), time.Time{}, time.Unix(1e9+date, 0)); err != nil {
			t.Fatal(err)
		}
	}
	b.expect(exit.Done, strings.Fields("run -n --each *.in --results *.{out,log} --skip-existing -- cp {} {/.}.out")...)
	if note := b.err.String(); !strings.Contains(note, "edited.in") || strings.Contains(note, "old.in") || !strings.HasSuffix(b.out.String(), "\ncp new.in new.out\n") {
		t.Errorf("%s%s", b.err, b.out)
	}
}

func TestSkipExistingRunsAnItemWhosePatternMatchesOnlyResultsOfAnother(t *testing.T) {
	b := newFakeMachine(t)
	for _, name := range []string{"scan.txt", "scan-2.txt", "scan-2-1.png"} {
		b.write(name, "")
	}
	b.expect(exit.Done, strings.Fields("run -n --each *.txt --results {.}-*.png --skip-existing -- cp {} {.}-1.png")...)
	b.wants("stderr", b.err.String(), "longer names: scan.txt")
	if !strings.HasSuffix(b.out.String(), "\ncp scan.txt ./scan-1.png\n") || strings.Contains(b.out.String(), "cp scan-2") {
		t.Errorf("%s", b.out)
	}
}

func TestHelpOfRunFitsATerminal(t *testing.T) {
	b := newFakeMachine(t)
	b.expect(exit.Done, "run", "--help")
	for line := range strings.Lines(b.out.String()) {
		if utf8.RuneCountInString(line) > 81 {
			t.Errorf("wider than 80 columns: %s", line)
		}
	}
}

func TestRunNamesAnEqualJobThatHasNotEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		quick(t, b, "--", "sleep", "1")
		first := string(b.api.jobs[0].view.ID)
		b.api.onSubmit = b.api.play(-1)
		for seconds, want := range map[string]bool{"1": true, "2": false} {
			if b.expect(exit.Done, "run", "--", "sleep", seconds); strings.Contains(b.err.String(), first) != want {
				t.Errorf("sleep %s: %s", seconds, b.err)
			}
		}
		b.w.Input.TTY, b.w.Screen.ErrTTY, b.w.Input.Stdin = true, true, strings.NewReader("\n")
		time.AfterFunc(time.Second, func() { b.api.play(-1)(b.api.jobs[0]) })
		if b.expect(exit.Done, "run", "--", "sleep", "1"); len(b.api.jobs) != 3 {
			t.Errorf("%d jobs after the answer to follow the first: %s", len(b.api.jobs), b.err)
		}
	})
}
