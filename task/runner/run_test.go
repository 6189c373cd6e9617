//go:build unix

package runner

import (
	"encoding/json"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func TestScriptRunsWithOutputAndLogs(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	x, e := b.run(script(`echo hello; echo oops >&2; echo "n=42" >> "$LANJOBS_OUTPUT"; pwd; cat`))
	if e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0 {
		t.Fatalf("outcome %+v", e.Outcome)
	}
	dir := b.r.cfg.paths(x).Dir
	if got, want := b.log(x, "stdout"), "hello\n"+dir+"\n"; got != want {
		t.Errorf("stdout %q, want %q", got, want)
	}
	if got := b.log(x, "stderr"); got != "oops\n" {
		t.Errorf("stderr %q", got)
	}
	if !slices.Equal(e.Outputs, []task.KV{{Name: "n", Value: "42"}}) {
		t.Errorf("outputs %v", e.Outputs)
	}
	b.r.Forget(x)
	b.until("private directory removed", func() bool { _, err := os.Stat(dir); return os.IsNotExist(err) })
	if got := b.log(x, "stderr"); got != "oops\n" {
		t.Errorf("after Forget the log is %q", got)
	}
}

func TestOutputsAreTakenOnSuccessOnly(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	_, e := b.run(script(`echo "n=42" >> "$LANJOBS_OUTPUT"; exit 3`))
	if e.Outcome.ExitCode != 3 || e.Outputs != nil {
		t.Errorf("outcome %+v, outputs %v", e.Outcome, e.Outputs)
	}
	_, e = b.run(script(`echo fine; echo "no equals sign" >> "$LANJOBS_OUTPUT"`))
	if e.Outcome.ExitCode != task.DataError || !strings.Contains(e.Outcome.Message, "line 1 is not name=value") || e.Outcome.Tail != "fine\n" {
		t.Errorf("outcome %+v", e.Outcome)
	}
	if v := task.DefaultRetry().Judge(e.Outcome); v != task.VerdictPermanent {
		t.Errorf("verdict %v", v)
	}
}

func TestExit127NamesMachineAndPath(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	inPath := func(text string) *task.Spec {
		return job(func(s *task.StageSpec) {
			s.Run, s.Env = text, []task.KV{{Name: "PATH", Value: "/opt/own:/usr/bin:/bin"}}
		})
	}
	for name, c := range map[string]struct {
		spec *task.Spec
		want []string
	}{
		"in a script":    {inPath("no-such-program"), []string{"nas", "/opt/own:/usr/bin:/bin", "env: {PATH:"}},
		"as the command": {command("no-such-program"), []string{"nas", "no-such-program", "--set 'env.PATH=", "env: {PATH:"}},
		"another reason": {inPath("exit 126"), nil},
		"a success": {job(func(s *task.StageSpec) {
			s.Run, s.Retry.ExitCodes = "exit 127", task.ExitCodes{{From: 127, To: 127, Means: task.ExitOK}}
		}), nil},
	} {
		_, e := b.run(c.spec)
		if c.want == nil && e.Outcome.Message != "" {
			t.Errorf("%s: %q", name, e.Outcome.Message)
		}
		for _, want := range c.want {
			if !strings.Contains(e.Outcome.Message, want) || strings.Contains(e.Outcome.Message, b.r.preparer.commands) && name == "in a script" {
				t.Errorf("%s: %q lacks %q", name, e.Outcome.Message, want)
			}
		}
	}
}

// The guard lowers the priority right after the start, so a script may see it change.
func TestCommandsHaveALowPriority(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	if _, e := b.run(script(`until [ "$(` + printNice + `)" -ge 10 ]; do :; done`)); e.Outcome.ExitCode != 0 {
		t.Errorf("outcome %+v", e.Outcome)
	}
	own := newTestRunner(t, func(c *Config) { c.NormalPriority = true })
	want, err := exec.Command("sh", "-c", printNice).Output()
	if err != nil {
		t.Fatal(err)
	}
	if x, _ := own.run(script(printNice)); own.log(x, "stdout") != string(want) {
		t.Errorf("nice %q, the node has %q", own.log(x, "stdout"), want)
	}
}

func TestCommandsHaveTheUmaskOfTheNode(t *testing.T) {
	tier.Medium(t)
	defer unix.Umask(unix.Umask(0o027)) // the umask is process-wide, so this test cannot be parallel
	b := newTestRunner(t)
	if x, _ := b.run(script("umask")); b.log(x, "stdout") != "0027\n" {
		t.Errorf("umask %q", b.log(x, "stdout"))
	}
}

// `run` uses a POSIX shell, and `command` uses no shell.
func TestQuoting(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	x, e := b.run(script(`echo "a  b" | tr a-z A-Z > out && echo 'it'"'"'s' && false || echo ok; cat out`))
	if got := b.log(x, "stdout"); got != "it's\nok\nA  B\n" || e.Outcome.ExitCode != 0 {
		t.Errorf("%q, %+v", got, e.Outcome)
	}
	args := []string{"a b", "$HOME", "*", "", "ün ï", "'", `"`, `back\slash`, "new\nline", "-n", "$(id)", "${NOT_SET}", "$$", "\xff\xfe"}
	x, _ = b.run(command(append([]string{self(t), "args"}, args...)...))
	var got []string
	if err := json.Unmarshal([]byte(b.log(x, "stdout")), &got); err != nil {
		t.Fatal(err)
	}
	args[len(args)-1] = "\ufffd\ufffd" // JSON replaces invalid UTF-8 with U+FFFD
	if !slices.Equal(got, args) {
		t.Errorf("got  %q\nwant %q", got, args)
	}
	spec := command(self(t), "args", "${LANJOBS_ITEM}", "${X}", "$LANJOBS_ITEM", "${LANJOBS_ITEM")
	spec.Stages[0].Env = []task.KV{{Name: "X", Value: "<${LANJOBS_ITEM_STEM}>"}}
	a := b.assignment()
	a.Item = "in/a ${X} b.mov"
	x = b.startAs(a, spec, far())
	b.exit(x)
	if got, want := b.log(x, "stdout"), `["in/a ${X} b.mov","\u003ca ${X} b\u003e","$LANJOBS_ITEM","${LANJOBS_ITEM"]`+"\n"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// Scripts that were written on Windows also run on Unix.
func TestScriptsWithForeignLineEnds(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	for name, text := range map[string]string{
		"CRLF":           "if true\r\nthen\r\n  echo yes\r\nfi\r\n",
		"mark before #!": "\ufeff#!/bin/sh\necho yes\n",
		"stops at fault": "echo yes\nfalse\necho no\n",
		"long":           "echo yes\n" + strings.Repeat("# "+strings.Repeat("x", 98)+"\n", 1500),
	} {
		x, e := b.run(script(text))
		if got := b.log(x, ""); got != "yes\n" {
			t.Errorf("%s: %q, %+v", name, got, e.Outcome)
		}
		if want := map[bool]int{true: 1}[name == "stops at fault"]; e.Outcome.ExitCode != want {
			t.Errorf("%s: exit %d", name, e.Outcome.ExitCode)
		}
	}
}

func TestScriptsRunInTheShellOfTheirStage(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	for shell, text := range map[string]string{"bash": "[[ a < b ]] && echo yes", "python3": "print('yes')"} {
		t.Run(shell, func(t *testing.T) {
			needPrograms(t, shell)
			b, spec := newTestRunner(t), script(text)
			spec.Stages[0].Shell = shell
			if x, e := b.run(spec); b.log(x, "stdout") != "yes\n" {
				t.Errorf("%+v %q", e.Outcome, b.log(x, ""))
			}
		})
	}
}

// A command that cannot start is reported with the reason.
func TestStartFailures(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	plain := b.file("plain", "echo never\n")
	noInterpreter := b.file("crlf.sh", "#!/bin/sh\r\necho never\n")
	garbage := b.file("garbage", "\x01\x02\x03")
	for _, f := range []string{noInterpreter, garbage} {
		if err := os.Chmod(f, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	in := func(dir string) *task.Spec { s := script("echo never"); s.Stages[0].Workdir = dir; return s }
	withEnvFile := func(path string) *task.Spec {
		s := script("echo never")
		s.Stages[0].EnvFiles = []string{path}
		return s
	}
	for _, c := range []struct {
		name string
		spec *task.Spec
		code int
		want string
	}{
		{"missing program", command("no-such-program", "x"), 127, `no program "no-such-program" on PATH`},
		{"missing path", command("./tool"), 127, "no program"},
		{"not executable", command(plain), 126, "not executable"},
		{"a directory", command("/tmp"), 126, "is a directory"},
		{"bad interpreter", command(noInterpreter), 127, "#! line"},
		{"not a program", command(garbage), 126, "not a program for this machine"},
		{"no directory", in("/no/such/place"), 126, "no such directory /no/such/place on nas"},
		{"a file as directory", in(plain), 126, "not a directory"},
		{"home sign", in("~/x"), 126, "~ is not expanded"},
		{"relative", in("x/y"), 126, "not an absolute path"},
		{"env file missing", withEnvFile("/no/env"), 126, "env file /no/env: no such file"},
		{"env file line", withEnvFile(b.file("bad.env", "A=1\nsecret word\n")), 126, "line 2 is not KEY=value"},
		{"env file own names", withEnvFile(b.file("own.env", "LANJOBS_FENCE=1\n")), 126, "line 1: names that begin with LANJOBS"},
		{"zero byte", command("echo", "a\x00b"), 126, "zero byte"},
		{"too long", command("echo", strings.Repeat("x", 200<<10)), 126, "too long"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, e := b.run(c.spec)
			o := e.Outcome
			if o.End != task.EndStartFailed || o.ExitCode != c.code || !strings.Contains(o.Message, c.want) {
				t.Errorf("outcome %+v, want %d … %s", o, c.code, c.want)
			}
			if counts := c.name == "no directory"; counts != (o.Lacks == task.Need{}) { // missing_workdir: fail
				t.Errorf("lacks %+v", o.Lacks)
			}
			o.Lacks = task.Need{} // as on the last machine
			if v := task.DefaultRetry().Judge(o); v != task.VerdictElsewhere {
				t.Errorf("verdict %v", v)
			}
			if strings.Contains(o.Message, "secret") {
				t.Error("the message tells what stands in an env file")
			}
		})
	}
}

// A task gets the documented environment, whatever environment the node has.
func TestEnvironmentOfATask(t *testing.T) {
	tier.Medium(t)
	t.Setenv("SECRET_OF_THE_NODE", "x")
	t.Setenv("LANG", "de_DE@euro")
	t.Setenv("HOME", "")
	b := newTestRunner(t, func(c *Config) { c.NodeDir = "/srv/lanjobs" })
	spec := script("env | sort")
	spec.Stages[0].EnvFiles = []string{b.file("a.env", "\ufeff# restic\r\nexport TOKEN='a b'\r\nMODE=file\n")}
	spec.Stages[0].Env = []task.KV{{Name: "MODE", Value: "job"}, {Name: "PATH", Value: "${PATH}:/opt/x"}, {Name: "OUT", Value: "${LANJOBS_JOB_ID}-${MODE}"}}
	a := b.assignment()
	a.Shard, a.Of, a.Item, a.Attempt, a.ScheduledFor = 1, 2, "in/b.tar.gz", 3, 1795928400000
	a.Checkpoint = &task.Checkpoint{Seq: 7, Data: []byte("part 3")}
	x := b.startAs(a, spec, far())
	if e := b.exit(x); e.Outcome.ExitCode != 0 {
		t.Fatalf("%+v", e.Outcome)
	}
	got := map[string]string{}
	for line := range strings.Lines(b.log(x, "stdout")) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		got[name] = value
	}
	p := b.r.cfg.paths(x)
	for name, want := range map[string]string{
		"LANJOBS": "1", "LANJOBS_JOB_ID": "j000001", "LANJOBS_JOB_NAME": "test", "LANJOBS_STAGE": "main", "LANJOBS_SHARD": "1", "LANJOBS_SHARDS": "2",
		"LANJOBS_ITEM": "in/b.tar.gz", "LANJOBS_ITEM_NAME": "b.tar.gz", "LANJOBS_ITEM_STEM": "b.tar", "LANJOBS_ITEM_DIR": "in",
		"LANJOBS_ATTEMPT": "3", "LANJOBS_EXECUTION_ID": string(x), "LANJOBS_FENCE": "1001", "LANJOBS_NODE": "nas", "LANJOBS_QUEUE": "default",
		"LANJOBS_SCHEDULED_FOR": "2026-11-29T05:00:00Z", "LANJOBS_DIR": p.Dir, "LANJOBS_CHECKPOINT": p.Checkpoint, "LANJOBS_OUTPUT": p.Output,
		"LANJOBS_STOP": p.Stop, "LANJOBS_SOCKET": p.Socket, "LANJOBS_NODE_DIR": "/srv/lanjobs",
		"TOKEN": "a b", "MODE": "job", "OUT": "j000001-job", "PYTHONUNBUFFERED": "1", "LANG": taskLocale, "HOME": homeOfUser(t), "PWD": p.Dir,
	} {
		if got[name] != want {
			t.Errorf("%s=%q, want %q", name, got[name], want)
		}
	}
	if _, ok := got["SECRET_OF_THE_NODE"]; ok {
		t.Error("the node's own environment was passed on")
	}
	if path := got["PATH"]; !strings.HasPrefix(path, b.r.preparer.commands+":") || !strings.HasSuffix(path, ":/opt/x") {
		t.Errorf("PATH=%s", path)
	}
	if data, err := os.ReadFile(p.Checkpoint); err != nil || string(data) != "part 3" {
		t.Errorf("checkpoint file %q, %v", data, err)
	}
}

// The size of the environment is limited, because a few variables that refer to each other can expand to gigabytes.
func TestEnvironmentHasALimit(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	doubling := []task.KV{{Name: "A0", Value: strings.Repeat("x", 1000)}}
	var many []task.KV
	for i := range 30 {
		doubling = append(doubling, task.KV{Name: "A" + itoa(i+1), Value: strings.Repeat("${A"+itoa(i)+"}", 4)})
		many = append(many, task.KV{Name: "B" + itoa(i), Value: strings.Repeat("${A0}", 100)})
	}
	for name, c := range map[string]struct {
		env     []task.KV
		command []string
		want    string
	}{
		"one variable":  {doubling, []string{"true"}, "variable A4 is too long"},
		"all variables": {append(doubling[:1:1], many...), []string{"true"}, "variable B2"},
		"one argument":  {doubling[:4], []string{"true", strings.Repeat("${A3}", 100_000)}, "argument 1 of the command is too long"},
		"all arguments": {doubling[:4], append([]string{"true"}, slices.Repeat([]string{"${A3}"}, 40_000)...), "arguments of the command are too long"},
		"workdir":       {doubling[:4], []string{"true"}, "workdir is too long"},
	} {
		spec := command(c.command...)
		spec.Stages[0].Env = c.env
		if name == "workdir" {
			spec.Stages[0].Workdir = "/" + strings.Repeat("${A3}", 100)
		}
		if _, e := b.run(spec); e.Outcome.End != task.EndStartFailed || !strings.Contains(e.Outcome.Message, c.want) {
			t.Errorf("%s: %+v", name, e.Outcome)
		}
	}
}

// A script is not passed as an argument, because every user of a machine can see the arguments of all processes.
func TestScriptIsNotAnArgument(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	for _, shell := range []string{"sh", "bash"} {
		t.Run(shell, func(t *testing.T) {
			needPrograms(t, shell)
			b, spec := newTestRunner(t), script("secret=word; "+printArguments)
			spec.Stages[0].Shell = shell
			if x, e := b.run(spec); e.Outcome.ExitCode != 0 || strings.Contains(b.log(x, ""), "word") || !strings.HasPrefix(b.log(x, ""), shell+" -e ") {
				t.Errorf("%+v %q", e.Outcome, b.log(x, ""))
			}
		})
	}
}

// Tasks can run `lanjobs` even if the binary has another name, as the test binary does.
func TestCommandsFindLanjobs(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	if x, e := b.run(script("lanjobs args found")); b.log(x, "stdout") != `["found"]`+"\n" {
		t.Errorf("%+v %q", e.Outcome, b.log(x, ""))
	}
}

func homeOfUser(t *testing.T) string {
	t.Helper()
	u, err := user.Current()
	if err != nil {
		t.Skip(err)
	}
	return u.HomeDir
}

func TestFilesAndWorkdir(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	files := []task.File{{Name: "bin/tool.sh", Mode: 0o755, Data: []byte("#!/bin/sh\necho tool $1\n")}, {Name: "data", Mode: 0o640, Data: []byte{0, 255, 13, 10}}}
	spec := command("bin/tool.sh", "x")
	spec.Files = files
	if x, e := b.run(spec); b.log(x, "stdout") != "tool x\n" {
		t.Errorf("private: %+v %q", e.Outcome, b.log(x, ""))
	}
	shared := filepath.Join(b.cfg.Dir, "shared")
	if err := os.Mkdir(shared, 0o755); err != nil {
		t.Fatal(err)
	}
	spec = script(`bin/tool.sh "$PWD"; ls -l data | cut -c1-10; wc -c < data | tr -d ' '`)
	spec.Files = files
	spec.Stages[0].Workdir = "${ROOT}/shared"
	spec.Stages[0].Env = []task.KV{{Name: "ROOT", Value: b.cfg.Dir}}
	var xs []task.ExecutionID
	for range 8 { // concurrent attempts write their files into the same directory
		xs = append(xs, b.start(spec, far()))
	}
	for _, x := range xs {
		e := b.exit(x)
		if got, want := b.log(x, ""), "tool "+shared+"\n-rw-r-----\n4\n"; got != want {
			t.Errorf("shared: %+v %q, want %q", e.Outcome, got, want)
		}
	}
	if left, _ := filepath.Glob(shared + "/*.new"); len(left) > 0 {
		t.Errorf("left %v", left)
	}
	outside := b.file("outside", "mine")
	if err := os.Symlink(outside, filepath.Join(shared, "link")); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(b.cfg.Dir, filepath.Join(shared, "up")); err != nil {
		t.Fatal(err)
	}
	spec.Files = []task.File{{Name: "up/outside", Mode: 0o644, Data: []byte("stolen")}}
	if _, e := b.run(spec); e.Outcome.End != task.EndStartFailed {
		t.Errorf("a file left the directory by a link: %+v", e.Outcome)
	}
	if data, _ := os.ReadFile(outside); string(data) != "mine" {
		t.Errorf("outside is %q", data)
	}
}

// This test is not parallel: others make the kernel kill for lack of memory, and the guard sees only the count for the whole machine.
func TestSignalThatWeDidNotSend(t *testing.T) {
	b := newTestRunner(t)
	_, e := b.run(script(`echo last words; kill -9 $$`))
	if o := e.Outcome; o.End != task.EndSignal || o.Signal != 9 || o.Message != "killed by signal 9" || o.Tail != "last words\n" {
		t.Errorf("%+v", o)
	}
}
