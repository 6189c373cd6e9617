//go:build linux

package runner

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/container/podmantest"
)

// newScans returns a new folder below parent, with the file a.txt.
func newScans(t *testing.T, parent string) string {
	dir, err := os.MkdirTemp(parent, "scans")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	if err := os.WriteFile(dir+"/a.txt", []byte("scan\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

// guarded returns a script in a container.
func guarded(workdir, text string, args ...string) *task.Spec {
	s := inImage(script(text), args...)
	s.Stages[0].Workdir = workdir
	return s
}

func containerIsReadOnly(t *testing.T, _ *podmantest.Podman) {
	b := newTestRunner(t)
	for parent, targets := range map[string]string{"/var/tmp": "../done ~ / /data /run /var/tmp", "/tmp": "../done /tmp"} {
		dir := newScans(t, parent)
		x, e := b.run(guarded(dir, `for to in `+targets+`; do mkdir -p $to && mv a.txt $to/ && echo $to; done; touch made "$TMPDIR/part" && exit 3`))
		if got := b.log(x, "stdout"); got != "" || content(dir+"/a.txt") != "scan\n" {
			t.Errorf("below %s: the file was moved to %q, want it to stay", parent, got)
		}
		if e.Outcome.ExitCode != 3 || e.Outcome.Message != readOnlyHint {
			t.Errorf("below %s: got %#v, want exit 3 with the hint", parent, e.Outcome)
		}
	}
}

func containerHasScratch(t *testing.T, _ *podmantest.Podman) {
	b := newTestRunner(t)
	x, e := b.run(guarded(newScans(t, "/var/tmp"), `set -e; cat /data/seed "$XDG_CACHE_HOME/model"
touch /tmp/part /dev/shm/part "$XDG_CACHE_HOME/new" "$XDG_CONFIG_HOME/new"; ls -A "$LANJOBS_DIR"`, "-e", "HOME=/root"))
	if o := e.Outcome; o.End != task.EndExited || o.ExitCode != 0 || o.Message != "" || b.log(x, "stdout") != "" {
		t.Errorf("got %#v and the output %q, want a success with an empty private folder", o, b.log(x, ""))
	}
	b.r.Forget(x)
	b.until("its files are removed", func() bool { return len(b.attemptFiles(x)) == 0 })
}

func containerStaysWritable(t *testing.T, _ *podmantest.Podman) {
	const text = "echo data >/dump.sql"
	b, dir := newTestRunner(t), newScans(t, "/var/tmp")
	specs := map[string]*task.Spec{"image_args": guarded(dir, text, "--read-only=false"), "private folder": guarded("", text), "read-only mount": guarded("", text, "-v", dir+":/in:ro")}
	if share := newScans(t, "/var/tmp"); syscall.Mount(share, share, "", syscall.MS_BIND, "") == nil {
		defer func() { _ = syscall.Unmount(share, syscall.MNT_DETACH) }()
		if err := syscall.Mount("", share, "", syscall.MS_REMOUNT|syscall.MS_BIND|syscall.MS_RDONLY, ""); err != nil {
			t.Fatal(err)
		}
		specs["read-only share"] = guarded(share, text)
	}
	for name, s := range specs {
		if _, e := b.run(s); e.Outcome.ExitCode != 0 || e.Dropped.Unmounted != "/dump.sql" {
			t.Errorf("%s: got %#v and %+v, want a success that names /dump.sql", name, e.Outcome, e.Dropped)
		}
	}
}

// A task that installs packages fails with the hint, and works after each of its steps.
func containerInstallsPackages(t *testing.T, _ *podmantest.Podman) {
	const install = "mkdir /packages 2>/dev/null"
	b, dir := newTestRunner(t), newScans(t, "/var/tmp")
	if _, e := b.run(guarded(dir, install)); e.Outcome.ExitCode == 0 || !strings.Contains(e.Outcome.Message, "--read-only=false") {
		t.Errorf("got %#v, want a failure that names --read-only=false", e.Outcome)
	}
	inSetup := guarded(dir, `cat "$LANJOBS_SETUP_DIR/package"`)
	inSetup.Stages[0].Setup = install + ` && touch "$LANJOBS_SETUP_DIR/package"`
	for name, s := range map[string]*task.Spec{"image_args": guarded(dir, install, "--read-only=false"), "setup": inSetup} {
		if _, e := b.run(s); e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0 {
			t.Errorf("%s: got %#v, want a success", name, e.Outcome)
		}
	}
}

// The original that a task moves into a writable container must survive.
func containerRescuesMovedFile(t *testing.T, _ *podmantest.Podman) {
	const move = "mkdir ../done && mv a.txt ../done/"
	b := newTestRunner(t)
	nested := newScans(t, newScans(t, "/var/tmp")) // what is written directly into /var/tmp counts as scratch
	writable := guarded(nested, move, "--read-only=false")
	volume := guarded("", "cd /scans/in; "+move, "--read-only=false", "-v", newScans(t, "/var/tmp")+":/scans/in")
	if _, e := b.run(writable); e.Outcome.ExitCode != 0 || !strings.HasPrefix(e.Dropped.Rescued, nested) || content(e.Dropped.Rescued) != "scan\n" {
		t.Errorf("workdir: got %#v and %+v, want a success with a copy in %s", e.Outcome, e.Dropped, nested)
	}
	if _, e := b.run(volume); e.Outcome.ExitCode != 0 || e.Dropped.Rescued == "" || e.Dropped.Unmounted != "" {
		t.Errorf("volume: got %#v and %+v, want a success with a copy", e.Outcome, e.Dropped)
	}
}
