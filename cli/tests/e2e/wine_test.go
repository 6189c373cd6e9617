//go:build e2e && linux

package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// pc is a folder on the disk of a Windows PC that Wine plays. .ci/windows.sh prepares Wine and builds the program.
type pc struct {
	t         *testing.T
	exe       string
	dir, data string // the current directory as Linux sees it, and the data folder as Windows does
}

func newPC(t *testing.T) *pc {
	t.Helper()
	exe := os.Getenv("LANJOBS_WINDOWS_EXE")
	if exe == "" {
		t.Skip("run by .ci/windows.sh")
	}
	t.Parallel()
	dir, err := os.MkdirTemp(filepath.Join(os.Getenv("WINEPREFIX"), "drive_c"), "Jörg M ")
	if err != nil {
		t.Fatal(err)
	}
	p := &pc{t: t, exe: exe, dir: dir, data: `C:\` + filepath.Base(dir) + `\data`}
	t.Cleanup(func() {
		p.try("", "stop")
		if log, err := os.ReadFile(filepath.Join(dir, "data", "node.log")); err == nil && (t.Failed() || strings.Contains(string(log), "panic:")) {
			t.Errorf("log of the PC:\n%s", harness.LastLines(string(log), 60))
		}
	})
	return p
}

// try runs a command of the program. Its output goes to files, because the processes of Wine would keep a pipe open.
func (p *pc) try(stdin string, args ...string) (stdout, stderr string, code int) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 2*harness.Patience)
	defer cancel()
	var files [2]*os.File
	for i := range files {
		f, err := os.CreateTemp(p.t.TempDir(), "")
		if err != nil {
			p.t.Fatal(err)
		}
		defer f.Close()
		files[i] = f
	}
	cmd := exec.CommandContext(ctx, "wine", append([]string{p.exe}, args...)...)
	cmd.Env = append(os.Environ(), "LANJOBS_DATA_DIR="+p.data, "NO_COLOR=1")
	cmd.Dir, cmd.Stdout, cmd.Stderr = p.dir, files[0], files[1]
	if stdin != "" {
		cmd.Stdin = strings.NewReader(stdin)
	}
	if err := cmd.Run(); cmd.ProcessState == nil {
		p.t.Fatal(err)
	}
	out, _ := os.ReadFile(files[0].Name())
	diag, _ := os.ReadFile(files[1].Name())
	return string(out), string(diag), cmd.ProcessState.ExitCode()
}

// want runs a command, checks its exit code and that it prints some words, and returns its standard output.
func (p *pc) want(code int, words string, args ...string) string {
	p.t.Helper()
	out, diag, got := p.try("", args...)
	if got != code || !strings.Contains(out+diag, words) {
		p.t.Fatalf("lanjobs %s: exit %d, want %d and %q\n%s%s", strings.Join(args, " "), got, code, words, out, diag)
	}
	return out
}

func (p *pc) write(name, text string) string {
	p.t.Helper()
	file := filepath.Join(p.dir, name)
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		p.t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		p.t.Fatal(err)
	}
	return name
}

func (p *pc) has(name, text string) {
	p.t.Helper()
	if got, err := os.ReadFile(filepath.Join(p.dir, name)); string(got) != text {
		p.t.Errorf("%s has %q, want %q (%v)", name, got, text, err)
	}
}

// cmdJob returns a job file for a script of cmd, with the line ends of Windows.
func cmdJob(name, keys, script string) string {
	return strings.ReplaceAll(fmt.Sprintf("name: %s\nshell: cmd\n%s\nrun: |\n  %s\n", name, keys, strings.ReplaceAll(script, "\n", "\n  ")), "\n", "\r\n")
}

// shows repeats a command until it prints some words.
func (p *pc) shows(words string, args ...string) {
	p.t.Helper()
	(&harness.Lab{T: p.t}).WaitFor(harness.Patience, "lanjobs "+args[0]+" shows "+words, func() bool { out, _, _ := p.try("", args...); return strings.Contains(out, words) })
}

// forever is a line of cmd that does not end by itself. The ping of Wine only counts seconds.
const forever = "ping -n 100000 127.0.0.1 >nul"

func TestWineRunsTypedCommands(t *testing.T) {
	p := newPC(t)
	if out, diag, code := p.try("3\r\nGröße\r\n1\r\n", "run", "--lines", "-", "-k", "--", "cmd", "/c", "echo", "{#}:{}"); out != "0:3\r\n1:Größe\r\n2:1\r\n" || code != 0 {
		t.Errorf("a list: exit %d\n%s%s", code, out, diag)
	}
	if out, diag, code := p.try("a1\r\nb2\r\na3\r\n", "run", "--pipe", "--block", "8", "--", "find", "a"); out != "a1\r\na3\r\n" || code != 0 {
		t.Errorf("a pipe: exit %d\n%s%s", code, out, diag)
	}
	p.write("in/a b.mov", "first")
	p.write("in/R&D 日本.mov", "second")
	p.want(0, "2/2", "run", "--each", `.\in\*.mov`, "--results", "{/.}.mp4", "--", "cmd", "/c", "copy", "{}", "./{/.}.mp4")
	p.has("a b.mp4", "first")
	p.has("R&D 日本.mp4", "second")
	p.write("a.txt", "third") // copy would take the /a of ./a.out for a switch
	p.want(0, "", "run", "--each", "*.txt", "--", "cmd", "/c", "copy", "{}", "{.}.out")
	p.has("a.out", "third")
	p.want(1, "exit 12", "run", "--", "cmd", "/c", "exit", "12")
	p.want(1, `no program "nowhere"`, "run", "--", "nowhere")
}

func TestWineEndsTheJobOfAKilledCommand(t *testing.T) {
	p := newPC(t)
	p.want(0, "", "run", "--detach", "--", "cmd", "/c", "exit") // starts the node
	caller := exec.Command("wine", p.exe, "run", "--attach", "--name", "step", "--", "cmd", "/c", forever)
	caller.Dir, caller.Env = p.dir, append(os.Environ(), "LANJOBS_DATA_DIR="+p.data)
	if err := caller.Start(); err != nil {
		t.Fatal(err)
	}
	defer caller.Wait()
	defer caller.Process.Kill()
	p.shows("step", "ls", "--state", "running")
	p.want(0, "", "run", "--attach", "--", "cmd", "/c", "exit")
	p.want(0, "step", "ls", "--state", "running")
	if err := caller.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	p.shows("command was killed", "show", "step")
}

// Wine has no Go here, so a batch file answers "go env GOROOT".
func TestWineRunsTheFirstJob(t *testing.T) {
	p := newPC(t)
	p.write("bin/go.cmd", `@echo C:\Program Files\Go`+"\r\n") // only ASCII, because the cmd of Wine does not read a program's output as UTF-8
	for _, name := range []string{"a.go", "b.go", "net/c.go", "net/http/d.go", "os/e.go", "README"} {
		p.write("../Program Files/Go/src/"+name, "package p\n")
	}
	job := "Z:" + (&harness.Lab{T: t}).Example("sources-windows.yaml")
	p.want(0, "has 5 files and 50 bytes", "run", job, "--set", `env.PATH=${PATH};C:\`+filepath.Base(p.dir)+`\bin`)
}

func TestWineRunsJobFiles(t *testing.T) {
	p := newPC(t)
	p.want(0, "2/2", "run", p.write("resume.yaml", cmdJob("resume", "shards: 2\nretry: {initial: 100ms}", `if exist "%LANJOBS_CHECKPOINT%" goto again
echo saved by %LANJOBS_SHARD%| lanjobs task checkpoint
exit 1
:again
lanjobs task checkpoint get >found.txt
find "saved by %LANJOBS_SHARD%" <found.txt
exit %errorlevel%`)))

	for _, name := range []string{"a", "b", "c"} {
		p.write("in/"+name+".wav", name+"\r\n")
	}
	p.want(0, "3/3", "run", "-k", p.write("batch.yaml", cmdJob("batch", `shards: {files: ["in/*.wav"], size: 3}
results: ["*.txt"]
setup: |
  mkdir "%LANJOBS_SETUP_DIR%\bin"
  echo @echo model>"%LANJOBS_SETUP_DIR%\bin\model.cmd"`, `:more
set "item="
for /f "delims=" %%f in ('lanjobs task next') do set "item=%%~nf"
if "%item%"=="" exit 0
call model >%item%.txt
type in\%item%.wav >>%item%.txt
goto more`)))
	for _, name := range []string{"a", "b", "c"} {
		p.has(name+".txt", "model\r\n"+name+"\r\n")
	}

	// The attempt ends only when ping, a child of the task, has ended too.
	p.want(1, "timed out", "run", p.write("hang.yaml", cmdJob("hang", "timeout: 1s\nstop_grace: 100ms\nretry: {attempts: 1}", forever)))
}

func TestWineIsAMemberBesideLinux(t *testing.T) {
	p, l := newPC(t), harness.NewLab(t)
	l.Found("nas")
	nas := l.Nodes[0]
	bothReady := func() {
		l.WaitFor(harness.Patience, "both machines are ready", func() bool { return l.Ready(l.Status(nas)) == 2 })
	}
	p.write("token", l.Must(nas, "token", "create", "-q"))
	p.want(0, "home", "join", nas.Peer, "--token-file", "token", "--node-name", "pc", "--listen", fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t)))
	bothReady()
	p.want(0, "2 passed", "doctor", "--test")

	film := l.RandomFile("to pc.mov", 300_000)
	l.Must(nas, "run", "--on", "pc", "--each", "*.mov", "--results", "{/.}.mp4", "--", "cmd", "/c", "copy", "/b", "{}", "./{/.}.mp4")
	hasFile(l, "to pc.mp4", film)
	p.write("in/to nas.mov", "film")
	p.want(0, "from nas", "run", "--on", "nas", "--each", `in\*.mov`, "--results", "{/.}.mp4", "--", "cp", "{}", "./{/.}.mp4")
	p.has("to nas.mp4", "film")

	// One job for both systems: each finds its own program "work" through a machine variable.
	p.write("work.cmd", "@echo off\r\necho from the PC| lanjobs task checkpoint\r\necho saved\r\n"+forever+"\r\nexit 75\r\n")
	l.Must(nas, "node", "label", "pc", "env.WORK="+strings.TrimSuffix(p.data, "data")+"work.cmd", "takes=move")
	work := filepath.Join(l.Dir, "work")
	if err := os.WriteFile(work, []byte("#!/bin/sh\necho got $(lanjobs task checkpoint get)\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	id := l.Submit(nas, "name: move\ncommand: [\"${WORK}\"]\nplacement: {require: [takes=move]}\nstop_grace: 1s\n")
	printed := func(words string) func() bool {
		return func() bool { out, _, _ := l.CLI(nas, "", "logs", id); return strings.Contains(out, words) }
	}
	l.WaitFor(harness.Patience, "the PC has saved a checkpoint", printed("saved"))
	l.Must(nas, "node", "label", "nas", "env.WORK="+work, "takes=move")
	p.want(0, "has stopped", "stop")
	l.Ends(nas, id, task.JobSucceeded, harness.Patience)
	l.WaitFor(harness.Patience, "the NAS has continued", printed("got from the PC"))

	p.want(0, "The node pc runs", "restart")
	bothReady()
}

func TestWineRunsAService(t *testing.T) {
	p := newPC(t)
	me, err := user.Current() // Wine gives its user the same name
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.try("", "service", "uninstall") })
	p.want(0, "To run tasks as you", "service", "install")
	p.want(0, "LocalSystem", "service", "status")

	// The service repeats a scheduled line in this folder.
	p.want(0, "is scheduled", "run", "--schedule", "0 3 29 2 *", "--name", "copy", "--each", "*.in", "--results", "{/.}.out", "--", "cmd", "/c", "copy", "{}", "./{/.}.out")
	p.write("new file.in", "text")
	p.want(0, "", "schedule", "trigger", "copy", "--wait")
	p.has("new file.out", "text")

	// A job outlives a freeze, a new installation and an upgrade.
	p.write("wait.yaml", cmdJob("wait", "on_yield: freeze\nenv: {GATE: '"+p.data+".gate'}", `echo attempt %LANJOBS_ATTEMPT% waits
:wait
if exist "%GATE%" goto open
ping -n 2 127.0.0.1 >nul
goto wait
:open
echo attempt %LANJOBS_ATTEMPT% ends`))
	p.want(0, "", "submit", "wait.yaml")
	p.shows("waits", "logs", "wait")
	p.want(0, "yields", "node", "yield", "--self", "--for", "1h")
	p.shows("is frozen", "show", "wait", "--why")
	p.want(0, "", "node", "resume", "--self")
	if _, diag, code := p.try("password\r\n", "service", "install", "--as", me.Username); code != 0 {
		t.Fatalf("--as: exit %d\n%s", code, diag)
	}
	p.want(0, `\`+me.Username+", starting", "service", "install")
	// Wine makes the restricted token and starts programs with it, but checks hardly any access.
	p.want(0, "restricted", "run", p.write("rights.yaml", cmdJob("rights", "", "echo restricted| lanjobs task checkpoint\nlanjobs task checkpoint get")))
	p.shows("tasks run without an administrator's rights", "doctor", "-o", "json")
	p.want(0, "", "upgrade", "Z:"+os.Getenv("LANJOBS_WINDOWS_NEXT"), "--healthy-for", "1s")
	p.want(0, "lanjobs 90.0.0", "service", "status")
	p.write("data.gate", "")
	p.shows("ends", "logs", "wait")
	p.want(0, "the service is removed", "service", "uninstall")
}

// PowerShell does not run under Wine, so the test does what its script does after the check.
func TestWineInstallsItself(t *testing.T) {
	p, l := newPC(t), harness.NewLab(t)
	l.Found("nas")
	nas := l.Nodes[0]
	program, err := os.ReadFile(os.Getenv("LANJOBS_WINDOWS_NEXT"))
	if err != nil {
		t.Fatal(err)
	}
	writeDist(l, "windows_amd64", program)
	if systems := createInstallToken(l, nas, "dist").Install.Systems; !slices.Contains(systems, "windows/amd64") {
		t.Errorf("the member serves %v", systems)
	}
	token := l.Must(nas, "token", "create", "-q", "--uses", "2") + "\r\n"
	for _, says := range []string{`joined "home"`, "already"} {
		out, diag, code := p.try(token, "join", nas.Peer, "--install", "--token-file", "-", "--node-name", "pc", "--listen", fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t)))
		if code != 0 || !strings.Contains(out, says) || !strings.Contains(diag, `\Programs\lanjobs\lanjobs.exe' service install --as `) {
			t.Fatalf("exit %d, want %q and the command for the service:\n%s%s", code, says, out, diag)
		}
	}
	p.want(0, `Programs\\lanjobs\\lanjobs.exe`, "api", "/v1/process")
}
