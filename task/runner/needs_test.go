//go:build unix

package runner

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest/tier"
)

func TestUnmetPathsAndPrograms(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	file := b.file("file", "")
	for _, c := range []struct {
		paths, programs []string
		env             []task.KV
		workdir, want   string
	}{
		{paths: []string{b.cfg.Dir}, programs: []string{"sh", "/bin/sh"}},
		{paths: []string{b.cfg.Dir, "/mnt/nowhere"}, want: "path /mnt/nowhere"},
		{paths: []string{file}, want: "path " + file + ": not a directory"},
		// A missing workdir below a required path makes the shard wait instead of failing.
		{paths: []string{"/mnt/nowhere"}, workdir: "/mnt/nowhere/video", want: "path /mnt/nowhere"},
		{programs: []string{"sh", "no-such-program"}, want: `program no-such-program: no program "no-such-program" on PATH`},
		{programs: []string{"sh"}, env: []task.KV{{Name: "PATH", Value: "/nowhere"}}, want: "program sh: "},
		{programs: []string{file}, want: "program " + file + ": " + file + ": permission denied"},
	} {
		spec := command("/bin/sh", "-c", ":")
		s := &spec.Stages[0]
		s.Paths, s.Programs, s.Env, s.Workdir = c.paths, c.programs, c.env, c.workdir
		x, e := b.run(spec)
		if c.want == "" {
			if e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0 {
				t.Errorf("all is there: %+v", e.Outcome)
			}
			continue
		}
		if e.Outcome.End != task.EndUnmet || !strings.HasPrefix(e.Outcome.Message, c.want) || e.Outcome.Tail != "" {
			t.Errorf("%+v, want unmet: %s", e.Outcome, c.want)
		}
		b.r.Forget(x)
	}
}

// If a shell that the stage names is missing, another machine gets the shard. If the default shell is missing, the attempt fails.
func TestUnmetShell(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	for _, c := range []struct {
		shell string
		end   task.End
		want  string
	}{
		{"zsh", task.EndUnmet, `shell zsh: no program "zsh" on PATH (`},
		{"cmd", task.EndUnmet, `shell cmd: no program "cmd" on PATH (`},
		{"auto", task.EndStartFailed, `no program "sh" on PATH (`},
	} {
		spec := command("/bin/sh", "-c", ":")
		s := &spec.Stages[0]
		s.Command, s.Run, s.Shell, s.Env = nil, "echo", c.shell, []task.KV{{Name: "PATH", Value: "/nowhere"}}
		x, e := b.run(spec)
		if e.Outcome.End != c.end || !strings.HasPrefix(e.Outcome.Message, c.want) {
			t.Errorf("%s: %+v", c.shell, e.Outcome)
		}
		b.r.Forget(x)
	}
}

// accessTimeout is how long a file system may take to answer.
const accessTimeout = 10 * time.Second

// quickBound is a clock on which the test can make file system operations time out at once.
type quickBound struct {
	task.Clock
	passed chan time.Time
}

func (c quickBound) After(d time.Duration) <-chan time.Time {
	if d == accessTimeout {
		return c.passed
	}
	return c.Clock.After(d)
}

// An offline share delays only the attempts that need it, and blocks only one thread.
func TestHungPath(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	clock := quickBound{sysclock.New(), make(chan time.Time)}
	b := newTestRunner(t, func(c *Config) { c.Clock = clock })
	share := filepath.Join(b.cfg.Dir, "share")
	mkfifo(t, share) // opening a named pipe blocks, like an offline network share
	spec := command("true")
	spec.Stages[0].Paths = []string{share}
	first, second := b.start(spec, far()), b.start(spec, far())
	if _, e := b.run(command("true")); e.Outcome.ExitCode != 0 {
		t.Errorf("another attempt: %+v", e.Outcome)
	}
	for range 2 {
		clock.passed <- time.Time{}
	}
	for _, x := range []task.ExecutionID{first, second} {
		if e := b.exit(x); e.Outcome.End != task.EndUnmet || !strings.Contains(e.Outcome.Message, "path "+share+" does not answer") {
			t.Errorf("%+v", e.Outcome)
		}
	}
	fd, err := syscall.Open(share, syscall.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	b.until("the answer has come", func() bool {
		_, e := b.run(spec)
		return e.Outcome.End == task.EndUnmet && strings.Contains(e.Outcome.Message, "not a directory")
	})
	_ = syscall.Close(fd)
}

// The same timeout applies to programs and env files on a dead share. Otherwise such attempts could not be cancelled, and a few would block
// all starts.
func TestHungEnvFileAndProgram(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	clock := quickBound{sysclock.New(), make(chan time.Time)}
	b := newTestRunner(t, func(c *Config) { c.Clock = clock })
	gone := filepath.Join(b.cfg.Dir, "gone")
	never := make(chan struct{})
	defer close(never)
	for _, what := range []string{"env file " + gone, "program " + gone + "\x00"} { // make these file accesses hang, as on an offline share
		begun := make(chan struct{})
		go func() {
			_, _ = b.r.preparer.probes.Ask(t.Context(), sysclock.New(), what, func() ([]byte, error) { close(begun); <-never; return nil, nil })
		}()
		<-begun
	}
	reads := command("true")
	reads.Stages[0].EnvFiles = []string{gone}
	for _, spec := range []*task.Spec{reads, command(gone)} {
		x := b.start(spec, far())
		if _, e := b.run(command("true")); e.Outcome.ExitCode != 0 {
			t.Errorf("another attempt: %+v", e.Outcome)
		}
		clock.passed <- time.Time{}
		if e := b.exit(x); e.Outcome.End != task.EndStartFailed || !strings.Contains(e.Outcome.Message, gone+" on nas did not answer") {
			t.Errorf("%+v", e.Outcome)
		}
	}
	pipe := filepath.Join(b.cfg.Dir, "pipe")
	mkfifo(t, pipe)
	reads.Stages[0].EnvFiles = []string{pipe}
	if _, e := b.run(reads); e.Outcome.End != task.EndStartFailed || !strings.Contains(e.Outcome.Message, "not a regular file") {
		t.Errorf("%+v", e.Outcome)
	}
}

// Disks are often mounted a minute after the machine has started: until then a missing folder is waited for.
func TestMissingFolderIsWaitedForAfterABoot(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	for _, c := range []struct {
		settle time.Duration
		end    task.End
	}{{-1, task.EndStartFailed}, {1 << 62, task.EndUnmet}} {
		b := newTestRunner(t, func(cfg *Config) { cfg.DisksReady = c.settle })
		inFolder := command("/bin/sh", "-c", ":")
		inFolder.Stages[0].Workdir = "/mnt/nowhere/video"
		for _, spec := range []*task.Spec{inFolder, command("/mnt/nowhere/bin/encode")} {
			if _, e := b.run(spec); e.Outcome.End != c.end || !strings.Contains(e.Outcome.Message, "/mnt/nowhere") {
				t.Errorf("%+v, want %s", e.Outcome, c.end)
			}
		}
		if _, e := b.run(command("no-such-program")); e.Outcome.End != task.EndStartFailed {
			t.Errorf("a program that is nowhere: %+v", e.Outcome)
		}
	}
}

func TestShareThatFailsDuringATaskIsAFaultOfTheMachine(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	clock := quickBound{sysclock.New(), make(chan time.Time)}
	b := newTestRunner(t, func(c *Config) { c.Clock = clock })
	share := filepath.Join(t.TempDir(), "share")
	if err := os.Mkdir(share, 0o700); err != nil {
		t.Fatal(err)
	}
	onShare := func(script string) *task.Spec {
		return job(func(s *task.StageSpec) { s.Run, s.Workdir = script, share })
	}
	if _, e := b.run(onShare("exit 1")); e.Outcome.Lacks != (task.Need{}) {
		t.Errorf("on a share that works: %#v", e.Outcome)
	}
	x := b.start(onShare("cd ..; rmdir share; mkfifo share; exit 1"), far()) // opening a named pipe blocks
	b.until("the task has ended", func() bool { return b.r.untilEnd(x) == nil })
	b.run(command("true")) // other attempts do not wait
	clock.passed <- time.Time{}
	if o := b.exit(x).Outcome; o.ExitCode != 1 || o.Lacks != (task.Need{Kind: task.NeedFolder, Name: share}) {
		t.Errorf("%#v", o)
	}
	if fd, err := syscall.Open(share, syscall.O_WRONLY, 0); err == nil {
		_ = syscall.Close(fd)
	}
}
