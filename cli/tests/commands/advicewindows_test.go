package commands

import (
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/runline"
)

// These tests follow the advice for the habits of people who work on Windows.

// advisedWords returns the words of a step in the last output, with their backslashes.
func (b *fakeMachine) advisedWords(kind report.StepKind) []string {
	b.t.Helper()
	step := b.stepOf(kind, "")
	if runtime.GOOS == "windows" { // a backslash escapes nothing in PowerShell, and these lines have only double quotes
		step = strings.ReplaceAll(step, `\`, `\\`)
	}
	words, err := runline.Split(step)
	if err != nil {
		b.t.Fatalf("%s: %v", step, err)
	}
	return words
}

func TestAFolderThatTabHasCompletedLeadsToItsFiles(t *testing.T) {
	for _, c := range []struct{ goos, flag, folder, goal string }{
		{"windows", "--reports", `.\out\`, `"reports":["out/**"]`},
		{"linux", "--reports", `out/`, `"reports":["out/**"]`},
	} {
		b := newAdviceMachine(t)
		b.w.Machine.GOOS = c.goos
		b.expect(exit.BadUsage, "run", "--detach", c.flag, c.folder, "--", "tool")
		b.expect(exit.Done, slices.Concat([]string{"run", "--detach"}, b.advisedWords(report.FilesOfFolder), []string{"--", "tool"})...)
		b.wants("the job", b.outcome(), c.goal)
	}
}

func TestAFolderThatTabHasCompletedIsAResult(t *testing.T) {
	for flag, goal := range map[string]string{
		"--results":          `"results":["./out/"]`,
		"--optional-results": `"optional_results":["./out/"]`,
	} {
		b := newAdviceMachine(t)
		b.w.Machine.GOOS = "windows"
		b.expect(exit.Done, "run", "--detach", flag, `.\out\`, "--", "tool")
		b.wants("the job", b.outcome(), goal)
	}
}

// The test has no share, so a folder stands in for it when the advice is followed.
func TestAPatternOnAShareLeadsToAWorkdir(t *testing.T) {
	b := newAdviceMachine(t)
	b.w.Machine.GOOS, b.api.view.Nodes[0].OS = "windows", "windows"
	const pattern = `\\nas\media\my clips\*.txt`
	b.expect(exit.BadUsage, "run", "--each", pattern, "--results", "{/.}.out", "--", "tool")
	b.wants("with results", b.err.String(), `Change to \\nas\media,`)
	b.expect(exit.BadUsage, "run", "--each", pattern, "--", "tool")
	advised := b.advisedWords(report.RunInShare)
	if !slices.Equal(advised, []string{"--workdir", `\\nas\media`, "--each", "my clips/*.txt"}) {
		t.Fatalf("the advice is %q", advised)
	}
	b.mkdir("my clips")
	b.write("my clips/a.txt", "x")
	advised[1] = b.w.Input.Dir
	b.expect(exit.Done, slices.Concat([]string{"run", "--detach"}, advised, []string{"--", "tool"})...)
	b.wants("the job", b.outcome(), `"items":["my clips/a.txt"]`)
}

func TestAProgramThatIsOnNoPathLeadsToItsFileOrToCmd(t *testing.T) {
	for _, c := range []struct {
		system, program string
		kind            report.StepKind
		want            []string
	}{
		{"windows", "conv.bat", report.RunFileHere, []string{`.\conv.bat`}},
		{"windows", "conv", report.RunFileHere, []string{`.\conv`}},
		{"windows", "mklink", report.RunInCmd, []string{"cmd", "/c", "mklink"}},
		{system: "windows", program: "list"},
		{system: "linux", program: "mklink"},
	} {
		synctest.Test(t, func(t *testing.T) {
			b := newAdviceMachine(t)
			b.write("conv.bat", "")
			b.api.view.Nodes[0].Slots = 0
			b.api.view.Nodes = append(b.api.view.Nodes, apitype.NodeView{Name: "pc", OS: c.system, Slots: 1})
			b.api.onSubmit = func(j *fakeJob) {
				refused := task.Event{Kind: task.EventLeaseRelease, Stage: "main", Shards: "0", NodeName: "pc", End: task.EndUnmet,
					Lacks: task.Need{Kind: task.NeedProgram, Name: c.program}}
				b.api.change(func() { b.api.emit(j, refused) })
				time.Sleep(time.Second)
				b.api.play(-1)(j)
			}
			b.expect(exit.Bad, "run", "--on", "pc", "--each", "a.mov", "--", c.program, "{}")
			time.Sleep(time.Minute) // the fake job plays to its end
			if c.kind == "" {
				if strings.Contains(b.err.String(), "To run") {
					t.Errorf("%s on %s: %s", c.program, c.system, b.err)
				}
				return
			}
			b.api.onSubmit = b.api.play(-1)
			b.expect(exit.Done, b.advisedWords(c.kind)[1:]...)
			if got := b.api.jobs[len(b.api.jobs)-1].spec.Stages[0].Command; !slices.Equal(got[:len(got)-1], c.want) {
				t.Errorf("%s: the command is %q", c.program, got)
			}
		})
	}
}

func TestAWorkdirOfAnotherSystemStaysAsItWasTyped(t *testing.T) {
	here, other, dir := "linux", "windows", `C:\bin`
	if runtime.GOOS == "windows" {
		here, other, dir = "windows", "linux", "/tmp"
	}
	for _, c := range []struct {
		require              string
		isHere, staysAsTyped bool
	}{
		{"node=other", false, true},
		{"node=other", true, true},
		{"node in (mini-1,other)", false, true},
		{"node in (mini-1,other)", true, false},
		{"node=mini-1", false, false},
	} {
		b := newAdviceMachine(t)
		b.api.view.Nodes[0].OS = here
		b.api.view.Nodes = append(b.api.view.Nodes, apitype.NodeView{Name: "other", OS: other, Slots: 1})
		if c.isHere {
			if err := os.Mkdir(b.w.Input.Path("./"+dir), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		b.expect(exit.Done, "run", "--detach", "--require", c.require, "--workdir", dir, "--", "tool")
		if got := b.api.jobs[len(b.api.jobs)-1].spec.Stages[0].Workdir; (got == dir) != c.staysAsTyped {
			t.Errorf("%+v: the workdir is %s", c, got)
		}
	}
}
