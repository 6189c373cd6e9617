//go:build unix

package runner

import (
	"cmp"
	"errors"
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/users"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// asRoot skips the test unless it runs as root. It returns two users that every Linux system has.
func asRoot(t *testing.T) (one, other *users.User) {
	t.Helper()
	if os.Getuid() != 0 || runtime.GOOS != "linux" {
		t.Skip("needs root on Linux")
	}
	out := [2]*users.User{}
	for i, name := range []string{"nobody", "daemon"} {
		u, err := users.Lookup(name)
		if err != nil {
			t.Skip(err)
		}
		out[i] = u
	}
	return out[0], out[1]
}

// asking returns a job that runs a script as the named user.
func asking(name, text string) *task.Spec {
	return job(func(s *task.StageSpec) { s.Run, s.User = text, name })
}

// The task's user owns the attempt's files and none of the node's, and can use the task's socket.
func TestAttemptsRunAsAnotherUser(t *testing.T) {
	tier.Medium(t)
	needPrograms(t, "curl")
	t.Parallel()
	asRoot(t)
	b := newTestRunner(t, func(c *Config) { c.RunAs, c.AllowUsers = "nobody", []string{"daemon"} })
	secret := b.file("secret", "K=v\n")
	if err := os.Chmod(secret, 0o600); err != nil {
		t.Fatal(err)
	}
	look := `id -un; id -gn; echo $HOME $USER $LOGNAME $SHELL $TMPDIR; stat -c %U . "$LANJOBS_DIR" "$LANJOBS_SOCKET" "$LANJOBS_OUTPUT" given; sh given
touch mine && rm mine && echo may write; cat ` + secret + ` || echo no secret; ls ` + b.cfg.Dir + ` || echo no list; echo x > ../spoiled || echo no neighbour
rm "$LANJOBS_OUTPUT" || echo output stays; echo n=42 > "$LANJOBS_OUTPUT"
api() { curl -fsS --unix-socket "$LANJOBS_SOCKET" "http://task/v1/$@"; }
printf saved | api checkpoint -T - >/dev/null && cat "$LANJOBS_CHECKPOINT"`
	for _, name := range []string{"", "daemon"} {
		spec := asking(name, look)
		spec.Files = []task.File{{Name: "given", Data: []byte("echo given"), Mode: 0o700}}
		x, e := b.run(spec)
		u, err := user.Lookup(cmp.Or(name, "nobody"))
		if err != nil {
			t.Fatal(err)
		}
		g, err := user.LookupGroupId(u.Gid)
		if err != nil {
			t.Fatal(err)
		}
		n := u.Username
		want := strings.Join([]string{n, g.Name, u.HomeDir + " " + n + " " + n + " /bin/sh /tmp", n, n, n, n, n, "given", "may write", "no secret", "no list", "no neighbour",
			"output stays", "saved"}, "\n")
		if got := b.log(x, "stdout"); got != want || e.Outcome.ExitCode != 0 {
			t.Errorf("as %s: %+v\n%s\nwant\n%s\n%s", n, e.Outcome, got, want, b.log(x, "stderr"))
		}
		if !slices.Equal(e.Outputs, []task.KV{{Name: "n", Value: "42"}}) {
			t.Errorf("as %s: outputs %v", n, e.Outputs)
		}
		dir := b.r.cfg.paths(x).Dir
		b.r.Forget(x)
		b.until("its private directory is removed", func() bool { _, err := os.Stat(dir); return os.IsNotExist(err) })
	}
	// The next attempt's directory and socket belong to its own user, not to the previous one.
	plain := asking("", "id -un; stat -c %U . $LANJOBS_SOCKET")
	if x, _ := b.run(plain); b.log(x, "stdout") != "nobody\nnobody\nnobody\n" {
		t.Errorf("%q", b.log(x, ""))
	}
}

// If the job's user is not allowed on this machine, the shard is given back. The attempt counts neither as failed nor as lost.
func TestUserThatIsNotAllowedIsUnmet(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	asRoot(t)
	b := newTestRunner(t, func(c *Config) { c.AllowUsers = []string{"daemon", "no-such-user"} })
	for name, want := range map[string]string{"nobody": "nas does not run tasks as that user. To allow it, type there: lanjobs restart --allow-user nobody", "root": "does not run tasks as that user",
		"no-such-user": "this machine has no user"} {
		ran := filepath.Join(b.cfg.Dir, "ran")
		_, e := b.run(asking(name, "touch "+ran))
		if e.Outcome.End != task.EndUnmet || !strings.Contains(e.Outcome.Message, "user "+name+": ") || !strings.Contains(e.Outcome.Message, want) {
			t.Errorf("%s: %+v", name, e.Outcome)
		}
		if _, err := os.Stat(ran); err == nil {
			t.Errorf("%s: it ran", name)
		}
	}
	if x, e := b.run(asking("", "id -u")); e.Outcome.ExitCode != 0 || b.log(x, "") != "0\n" {
		t.Errorf("without a user: %+v %q", e.Outcome, b.log(x, ""))
	}
}

// Env files are read, and the job's files are written, with the permissions of the task's user.
func TestSetupHasOnlyTheRightsOfTheTasksUser(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	asRoot(t)
	b := newTestRunner(t, func(c *Config) { c.RunAs = "nobody" })
	closed := filepath.Join(b.cfg.Dir, "closed")
	if err := os.Mkdir(closed, 0o700); err != nil {
		t.Fatal(err)
	}
	public := b.file("public", "K=public\n")
	for name, path := range map[string]string{"its own mode": b.file("private", "K=v\n"), "its folder": filepath.Join(closed, "inside"), "a link to it": filepath.Join(b.cfg.Dir, "link")} {
		switch name {
		case "its own mode":
			if err := os.Chmod(path, 0o600); err != nil {
				t.Fatal(err)
			}
		case "its folder":
			if err := os.WriteFile(path, []byte("K=v\n"), 0o644); err != nil {
				t.Fatal(err)
			}
		case "a link to it":
			if err := errors.Join(os.WriteFile(filepath.Join(closed, "target"), []byte("K=v\n"), 0o644), os.Symlink(filepath.Join(closed, "target"), path)); err != nil {
				t.Fatal(err)
			}
		}
		spec := script("echo $K")
		spec.Stages[0].EnvFiles = []string{path}
		if _, e := b.run(spec); e.Outcome.ExitCode != 126 || !strings.Contains(e.Outcome.Message, "permission denied") {
			t.Errorf("%s: %+v", name, e.Outcome)
		}
	}
	spec := script("echo $K")
	spec.Stages[0].EnvFiles = []string{public}
	if x, e := b.run(spec); e.Outcome.ExitCode != 0 || b.log(x, "") != "public\n" {
		t.Errorf("control: %+v %q", e.Outcome, b.log(x, ""))
	}
	spec = script("ls")
	spec.Stages[0].Workdir = closed
	spec.Files = []task.File{{Name: "passwd", Data: []byte("x"), Mode: 0o644}}
	if _, e := b.run(spec); e.Outcome.ExitCode != 126 || !strings.Contains(e.Outcome.Message, "permission denied") {
		t.Errorf("files in a workdir: %+v", e.Outcome)
	}
	if _, err := os.Stat(filepath.Join(closed, "passwd")); err == nil {
		t.Error("the file was written")
	}
	spec.Files = nil
	if _, e := b.run(spec); e.Outcome.ExitCode != 126 || !strings.Contains(e.Outcome.Message, "permission denied") {
		t.Errorf("a workdir that its user may not enter: %+v", e.Outcome)
	}
}

// A task of another user gets SIGTERM, can read its stop file, and is killed if it ignores the signal.
func TestTaskOfAnotherUserIsStopped(t *testing.T) {
	tier.Medium(t)
	needPrograms(t, "setsid")
	t.Parallel()
	asRoot(t)
	b := newTestRunner(t, func(c *Config) { c.RunAs = "nobody" })
	x := b.start(script(`trap 'cat "$LANJOBS_STOP"; exit 5' TERM; echo up; while :; do sleep 0.05; done`), far())
	b.until("it is up", func() bool { return b.log(x, "stdout") == "up\n" })
	b.r.Stop(x, task.StopCancel, 10*task.Second)
	if e := b.exit(x); b.log(x, "stdout") != "up\ncancel\n" {
		t.Errorf("%+v %q", e.Outcome, b.log(x, ""))
	}
	x = b.start(script(`trap '' TERM; echo up; sleep 1000 & setsid sleep 1000 & wait; sleep 1000`), far())
	b.until("it is up", func() bool { return b.log(x, "stdout") == "up\n" })
	b.r.Stop(x, task.StopCancel, 0)
	b.exit(x)
	b.nothingLeft(x)
}

// A restarted node reopens a task's socket with the same owner.
func TestEndpointKeepsItsOwnerAfterARestart(t *testing.T) {
	tier.Medium(t)
	needPrograms(t, "curl")
	t.Parallel()
	nobody, _ := asRoot(t)
	b := newTestRunner(t, func(c *Config) { c.RunAs = "nobody" })
	x := b.start(script(`echo up; while ! [ -e go ]; do sleep 0.05; done; curl -fsS --unix-socket "$LANJOBS_SOCKET" http://task/v1/lease >/dev/null && echo heard`), far())
	b.until("it is up", func() bool { return b.log(x, "stdout") == "up\n" })
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	b.cfg.RunAs = "" // a running task keeps its user even if the setting changes
	b.open()
	info, err := os.Stat(b.r.cfg.paths(x).Socket)
	if err != nil || info.Sys().(*syscall.Stat_t).Uid != nobody.UID {
		t.Errorf("%+v, %v", info, err)
	}
	if err := os.WriteFile(filepath.Join(b.r.cfg.paths(x).Dir, "go"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if e := b.exit(x); b.log(x, "stdout") != "up\nheard\n" {
		t.Errorf("%+v %q", e.Outcome, b.log(x, ""))
	}
}

func TestUsersAreCheckedBeforeTheNodeStarts(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	nobody, _ := asRoot(t)
	open := systemtest.SocketDir(t)
	if err := os.Chmod(open, 0o711); err != nil {
		t.Fatal(err)
	}
	closed, theirs, shared := filepath.Join(open, "closed"), filepath.Join(open, "theirs"), filepath.Join(open, "shared")
	if err := errors.Join(os.Mkdir(closed, 0o700), os.Mkdir(theirs, 0o755), os.Chown(theirs, int(nobody.UID), -1), os.Mkdir(shared, 0o755), os.Chmod(shared, 0o777)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		runAs   string
		allowed []string
		dir     string
		want    string
	}{
		{"", nil, closed + "/data/runner", ""},
		{"root", nil, closed + "/data/runner", ""}, // root is the node's own user
		{"nobody", []string{"daemon"}, open + "/data/runner", ""},
		{"nobody", nil, closed + "/data/runner", "user nobody may not enter " + closed},
		{"nobody", nil, theirs + "/data/runner", "user nobody can rename and replace what is in " + theirs},
		{"nobody", nil, shared + "/data/runner", "user nobody can rename and replace what is in " + shared},
		{"daemon", nil, theirs + "/data/runner", ""},
		{"", []string{"no-such-user"}, open + "/data/runner", `no user "no-such-user"`},
	} {
		err := users.Check(c.runAs, c.allowed, c.dir)
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// Each attempt gets a new directory, which no earlier task can own or have open.
func TestPrivateDirectoryIsNew(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	asRoot(t)
	b := newTestRunner(t, func(c *Config) { c.AllowUsers = []string{"nobody"} })
	x, _ := b.run(asking("nobody", ":")) // this task leaves its directory empty
	b.r.Forget(x)
	b.until("its directory is gone", func() bool { return len(b.attemptFiles(x)) == 0 })
	if x, _ = b.run(asking("", `chmod 666 "$LANJOBS_SOCKET"; stat -c %U:%a .`)); b.log(x, "") != "root:700\n" {
		t.Errorf("directory %q", b.log(x, ""))
	}
	if x, _ = b.run(asking("", `stat -c %U:%a "$LANJOBS_SOCKET"`)); b.log(x, "") != "root:600\n" {
		t.Errorf("socket %q", b.log(x, ""))
	}
}

// A user cannot read root's files through an env file path in /proc, whose real name is too long to be checked beforehand.
func TestEnvFileThroughAnotherProcess(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	asRoot(t)
	b := newTestRunner(t, func(c *Config) { c.AllowUsers = []string{"nobody"} })
	secret := b.file("secret", "K=secret\n")
	if err := os.Chmod(secret, 0o600); err != nil {
		t.Fatal(err)
	}
	deep := strings.Repeat("d", 240)
	holder := b.start(asking("nobody", `for i in $(seq 22); do mkdir `+deep+`; cd -P `+deep+`; done; ln -s `+secret+` closed; echo K=mine > open; echo $$; sleep 1000`), far())
	b.until("it stands there", func() bool { return b.log(holder, "stdout") != "" })
	cwd := "/proc/" + strings.TrimSpace(b.log(holder, "stdout")) + "/cwd/"
	reads := asking("nobody", "echo $K")
	reads.Stages[0].EnvFiles = []string{cwd + "closed"}
	if x, e := b.run(reads); e.Outcome.End != task.EndStartFailed || !strings.Contains(e.Outcome.Message, "permission denied") {
		t.Errorf("%+v %q", e.Outcome, b.log(x, ""))
	}
	reads.Stages[0].EnvFiles = []string{cwd + "open"}
	if x, e := b.run(reads); e.Outcome.ExitCode != 0 || b.log(x, "") != "mine\n" {
		t.Errorf("what it may read: %+v", e.Outcome)
	}
}

// The search on PATH skips a folder that the task's user may not enter, and reveals nothing about it.
func TestProgramsAreLookedUpAsTheirUser(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	asRoot(t)
	b := newTestRunner(t, func(c *Config) { c.RunAs = "nobody" })
	closed, open := filepath.Join(b.cfg.Dir, "closed"), filepath.Join(b.cfg.Dir, "open")
	for dir, mode := range map[string]os.FileMode{closed: 0o700, open: 0o755} {
		tool := filepath.Join(dir, "tool")
		if err := errors.Join(os.Mkdir(dir, mode), os.WriteFile(tool, []byte("#!/bin/sh\necho "+filepath.Base(dir)+"\n"), 0o755)); err != nil {
			t.Fatal(err)
		}
	}
	spec := command("tool")
	spec.Stages[0].Env = []task.KV{{Name: "PATH", Value: closed + ":" + open + ":${PATH}"}}
	if x, e := b.run(spec); e.Outcome.ExitCode != 0 || b.log(x, "") != "open\n" {
		t.Errorf("%+v", e.Outcome)
	}
	for _, change := range []func(*task.StageSpec){
		func(s *task.StageSpec) { s.Programs = []string{closed + "/tool"} }, func(s *task.StageSpec) { s.Paths = []string{closed + "/tool"} },
	} {
		if _, e := b.run(job(func(s *task.StageSpec) { s.Run = "true"; change(s) })); e.Outcome.End != task.EndUnmet || !strings.Contains(e.Outcome.Message, "permission denied") {
			t.Errorf("%+v", e.Outcome)
		}
	}
}

// In a world-writable folder, another user's identical copy of a job file must not be run, because that user could change it later.
func TestFileOfAnotherUserIsNotRun(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	nobody, _ := asRoot(t)
	b := newTestRunner(t)
	dir, data := filepath.Join(b.cfg.Dir, "all"), []byte("stat -c %U tool\n")
	path := filepath.Join(dir, "tool")
	if err := errors.Join(os.Mkdir(dir, 0o755), os.Chmod(dir, 0o777|os.ModeSticky), os.WriteFile(path, data, 0o644), os.Chown(path, int(nobody.UID), -1)); err != nil {
		t.Fatal(err)
	}
	spec := script("sh tool")
	spec.Stages[0].Workdir, spec.Files = dir, []task.File{{Name: "tool", Data: data, Mode: 0o644}}
	if x, e := b.run(spec); b.log(x, "") != "root\n" {
		t.Errorf("%+v %q", e.Outcome, b.log(x, ""))
	}
}
