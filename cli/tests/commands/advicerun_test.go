package commands

import (
	"encoding/json"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"lanjobs/cli"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/runline"
)

// These tests follow the advice of run and submit that needs no machine. The goal is a fact about what the fake cluster has got.

// newAdviceMachine returns a machine with the files that the lines of these tests name.
func newAdviceMachine(t *testing.T) *fakeMachine {
	b := newFakeMachine(t)
	b.api.Reply(apitype.FindMissingFiles, func(*http.Request) apitype.MissingView { return apitype.MissingView{} })
	b.env["NO_COLOR"] = "1"
	b.mkdir("in")
	for _, name := range []string{"a.mov", "b.mov", "c.mov", "in/a.mov", "list", "requirements.txt"} {
		b.write(name, "x\n")
	}
	b.write("rows.csv", "a,b\n1,2\n")
	b.write("job.yaml", helloFile)
	b.write("night.yaml", nightFile)
	return b
}

// types runs a line that is written for a shell, and has no operator but a last "< FILE". Otherwise the input is an n, for no.
func (b *fakeMachine) types(line string) int {
	b.t.Helper()
	b.w.Input.Stdin = strings.NewReader("n\n")
	line, input, hasInput := strings.Cut(line, " < ")
	if hasInput {
		file, err := os.Open(b.w.Input.Path(input))
		if err != nil {
			b.t.Fatal(err)
		}
		defer file.Close()
		b.w.Input.Stdin = file
	}
	words, err := runline.Split(strings.ReplaceAll(line, `\`, "/"))
	if err != nil {
		b.t.Fatalf("%s: %v", line, err)
	}
	return b.run(words[1:]...)
}

// outcome returns the output of the last command, and the jobs and schedules of the cluster.
func (b *fakeMachine) outcome() string {
	specs := task.Map(b.api.jobs, func(j *fakeJob) task.Spec { return j.spec })
	for _, s := range b.api.schedules {
		specs = append(specs, b.api.specs[s.Name])
	}
	for i := range specs {
		specs[i].Source = "" // it repeats what was typed
	}
	text, _ := json.Marshal(specs) // they have come as JSON
	return b.out.String() + string(text)
}

// reaches types a line, which must succeed and bring about a goal. That is a regular expression for the outcome.
func (b *fakeMachine) reaches(line, goal string) {
	b.t.Helper()
	isReached := regexp.MustCompile(goal).MatchString
	if isReached(b.outcome()) {
		b.t.Fatalf("%s is reached without the advice: %s", goal, b.outcome())
	}
	if b.types(line) != exit.Done || !isReached(b.outcome()) {
		b.t.Fatalf("%s\ndoes not reach %s:\n%s%s", line, goal, b.transcript(), b.outcome())
	}
}

// stepOf returns the line that a kind of advice in the last output tells the user to type.
func (b *fakeMachine) stepOf(kind report.StepKind, line string) string {
	b.t.Helper()
	if adding := string(kind) + string(report.AsFlags) + ": "; strings.Contains(b.err.String(), adding) {
		return strings.Replace(line, "lanjobs run", "lanjobs run "+b.advised(adding), 1)
	}
	return b.advised(string(kind) + ": ")
}

// fillIn puts values in the place of the capitals in some advice.
var fillIn = strings.NewReplacer("env.NAME=VALUE", "env.K=v", "NAME", "other", "VALUE", "v", "GLOB", "'[ab].mov'", "FILE", "list", "NODE", "mini-1",
	"DIR", "in", "WHEN", "1h", "TIME", "7m", "CHANNEL", "phone", "COMMAND", "echo")

func TestStepsThatNeedNoMachineReachTheGoal(t *testing.T) {
	const syncing = `--schedule 1h --sync --each '*.mov' --results '{.}.out' -- head`
	atTerminal := func(b *fakeMachine) { b.atTerminal("") }
	for _, scene := range []struct {
		kind       report.StepKind
		setup      func(*fakeMachine)
		line, goal string
	}{
		{kind: report.ReserveGPU, line: `lanjobs run --detach --require gpu=true -- train`, goal: `"milli_gpu":1000`},
		{kind: report.MakePython, setup: activateVenv, line: `lanjobs run --detach -- python3 fit.py`, goal: `-m venv.*pip install -r requirements.txt`},
		{kind: report.ListByPattern, setup: atTerminal, line: `lanjobs run --schedule 1h -k --results '{}.gz' -- gzip ::: b.mov a.mov`, goal: `--each=\[ab\].mov`},
		{kind: report.ListInFile, setup: atTerminal, line: `lanjobs run --schedule 1h -- ping ::: nas pc`, goal: `--lines=list`},
		{kind: report.NameResult, line: `lanjobs run --detach video a.mov small.mp4`, goal: `"small.mp4"`},
		{kind: report.UseVideoWords, line: `lanjobs submit video a.mov resolution=720p codec=h265`, goal: `"hevc"`},
		{kind: report.ListParams, line: `lanjobs run video a.mov 28`, goal: `crf`},
		{kind: report.ReadKeys, line: `lanjobs run --shards 3 job.yaml`, goal: `shards`},
		{kind: report.SubmitSchedule, line: `lanjobs run --schedule 1h night.yaml`, goal: `0 3 \* \* \*`},
		{kind: report.ReadAlerts, setup: raiseAlert, line: `lanjobs run --detach -- true`, goal: `lanjobs retry j7`},
		{kind: report.RemoveReplaced, setup: func(b *fakeMachine) { b.types(`lanjobs run --name old ` + syncing + ` -n 1`) },
			line: `lanjobs run --name new ` + syncing + ` -n 2`, goal: `^old is removed`},
	} {
		t.Run(string(scene.kind), func(t *testing.T) {
			b := newAdviceMachine(t)
			if scene.setup != nil {
				scene.setup(b)
			}
			b.types(scene.line)
			step := b.stepOf(scene.kind, scene.line)
			if strings.Contains(string(scene.kind), "in the place of") {
				step = fillIn.Replace(step)
			}
			if strings.Contains(step, "$PSNativeCommandArgumentPassing") {
				t.Skip("the fake machine splits lines as sh does, and only PowerShell can read this one")
			}
			b.reaches(step, scene.goal)
		})
	}
}

func activateVenv(b *fakeMachine) {
	b.mkdir("bin")
	b.write("bin/python3", "")
	b.env["VIRTUAL_ENV"] = b.w.Input.Dir
}

func raiseAlert(b *fakeMachine) {
	b.w.Screen.ErrTTY = true
	b.api.view.Alerts = watched(b).alerts
}

func TestTheStepForAStoppedNodeStartsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newAdviceMachine(t)
		b.up = false
		b.settle("home")
		b.w.Host.Nodes.StartFlags = func(string) ([]string, error) { return nil, nil }
		b.api.onSubmit = b.api.play(-1)
		b.types(`lanjobs run job.yaml`)
		if b.types(b.stepOf(report.StartOwnNode, "")) != exit.Done || len(b.launched) != 1 {
			t.Errorf("no node was started: %s", b.transcript())
		}
	})
}

func TestTheStepForAFirstScheduleAddsAChannel(t *testing.T) {
	b := newAdviceMachine(t)
	alerts := watched(b)
	b.api.noChannel = true
	b.types(`lanjobs submit night.yaml`)
	step := strings.Replace(b.stepOf(report.FirstChannel, ""), "https://ntfy.sh/TOPIC", "http://127.0.0.1/mine", 1)
	if b.types(step) != exit.Done || alerts.channel == nil {
		t.Errorf("no channel was added: %s", b.transcript())
	}
}

// Some messages offer a choice of flags, or flags with a place for a value. A scene says which flags it takes from the message, and puts
// them in the place of the mistake, which stands between « and ».
func TestFlagsInASentenceReachTheGoal(t *testing.T) {
	brackets := regexp.MustCompile(`«(.*)»`)
	for _, scene := range []struct{ line, advice, goal string }{
		{`«--null» -- echo`, `--lines -`, `"items":\["n"\]`},
		{`--no-header «» -- echo`, `--csv FILE`, `"items":\["x"\]`},
		{`--size 2 «» -- echo`, `--each GLOB`, `"size":2`},
		{`--size 2 «» -- echo`, `--lines FILE`, `"size":2`},
		{`--upload --skip-existing «» -- cp {} out`, `--each 'in/*.mov' --results 'out/{/.}.mkv'`, `in/a.mov`},
		{`--upload --skip-existing --each '?.mov' «--results 'out/*'» -- cp {} out`, `--results 'out/{/.}.txt'`, `c.mov`},
		{`--block 1M «» -- wc`, `--pipe`, `stdin-block`},
		{`--pipe «--block ten» -- wc`, `--block 10M`, `stdin-block`},
		{`«--name 'My Job'» -- true`, `--name my-job`, `"name":"my-job"`},
		{`«--results a.txt b.txt» -- true`, `--results '*.txt'`, `\*.txt`},
		{`--setup-files list «» -- true`, `--setup SCRIPT`, `"setup":"SCRIPT"`},
		{`«» -- echo {}`, `--lines -`, `"items":\["n"\]`},
		{`«» -- echo {}`, `--each GLOB`, `"items":\["a.mov","b.mov"\]`},
		{`«» -- echo ::: a`, `--lines FILE`, `"items":\["x"\]`},
		{`«» -- wc < list`, `--stdin`, `stdin-block`},
		{`«» -- wc < list`, `--pipe`, `stdin-block`},
		{`--workdir . «--set schedule.every=1h» -- true`, `--schedule WHEN`, `"values":\["mini-1"\]`},
		{`«--schedule 0 3 1 1 1» -- true`, `--schedule '0 3 * * *'`, `0 3 \* \* \*`},
		{`--schedule 1h «--each -» -- wc`, `--each 'in/*.png'`, `in/\*.png`},
		{`--schedule 1h «--each a.mov» -- wc`, `--each '*.png'`, `\*.png`},
		{`--schedule 1h «--timeout 7m» -- true`, `--set timeout=TIME`, `"timeout":420000`},
		{`--schedule 1h «--set queue=refused» -- true`, `--set queue=NAME`, `"queue":"other"`},
		{`--schedule 1h --results list/out «» -- true`, `--into DIR`, `--into=in`},
		{`--schedule 1h --into in «» -- true`, `--each 'in/*.mov' --results 'out/{/.}.mkv'`, `--into=in`},
	} {
		t.Run(scene.line, func(t *testing.T) {
			b := newAdviceMachine(t)
			b.api.view.Nodes[0].Rules.RefuseQueues = []string{"refused"}
			line := "lanjobs run --detach " + scene.line
			b.types(brackets.ReplaceAllString(line, "$1"))
			b.wants("the message", b.err.String(), scene.advice)
			b.reaches(brackets.ReplaceAllLiteralString(line, fillIn.Replace(scene.advice)), scene.goal)
		})
	}
}

func TestWhatReplacesAFlagOfAnotherToolWorks(t *testing.T) {
	written := regexp.MustCompile(`[wW]rite: (.*)\. All flags`)
	for flag := range cli.Tree().Find("run").Instead {
		b := newAdviceMachine(t)
		b.write("in/a.wav", "x")
		b.expect(exit.BadUsage, "run", "--"+flag, "--", "echo")
		found := written.FindStringSubmatch(b.err.String())
		if found == nil {
			continue
		}
		flags, command, hasCommand := strings.Cut(fillIn.Replace(found[1]), " -- ")
		if !hasCommand {
			command = "echo"
		}
		if strings.HasPrefix(flags, "--size") {
			flags += " --lines list"
		}
		if line := "lanjobs run --dry-run " + flags + " -- " + command; b.types(line) != exit.Done {
			t.Errorf("for --%s: %s\n%s", flag, line, b.transcript())
		}
	}
}

func TestAScheduleThatIsSubmittedAgainGetsNoNews(t *testing.T) {
	b := newAdviceMachine(t)
	b.w.Screen.ErrTTY = true
	b.api.view.Nodes = slices.Repeat(b.api.view.Nodes, 2)
	const anywhere = "may run on any machine"
	b.expect(exit.Done, "submit", "night.yaml")
	b.wants("the first time", b.err.String(), anywhere)
	b.expect(exit.Done, "submit", "night.yaml")
	if said := b.err.String(); strings.Contains(said, anywhere) || !strings.Contains(said, "is unchanged") {
		t.Errorf("the second time: %s", said)
	}
	b.expect(exit.Done, "submit", "night.yaml", "--set", "timeout=1h")
	if strings.Contains(b.err.String(), "is unchanged") {
		t.Errorf("after a change: %s", b.err)
	}
}

func TestAJobFileThatMayBeStartedIsToldItsOwnMistake(t *testing.T) {
	for text, want := range map[string]string{"run: echo\n": "has no name", "name: [\nrun: echo\n": "problem in"} {
		b := newAdviceMachine(t)
		b.write("job", text)
		if err := os.Chmod(b.w.Input.Path("job"), 0o755); err != nil {
			t.Fatal(err)
		}
		b.expect(exit.BadUsage, "run", "job")
		b.wants("the message", b.err.String(), want)
	}
}

func TestGetSaysHowAJobComesToHaveResults(t *testing.T) {
	b := newAdviceMachine(t)
	b.types(`lanjobs run --detach --name bare -- true`)
	b.expect(exit.NotFound, "get", "bare")
	b.wants("the message", b.err.String(), "--results GLOB")
	b.reaches(fillIn.Replace(`lanjobs run --detach --name full --results GLOB -- true`), `"results":\["\[ab\].mov"\]`)
}
