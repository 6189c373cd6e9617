//go:build linux

package container

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/container/podmantest"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest/tier"
)

// fakes stands in for both runtimes. Each logs its calls, and has the image if the file NAME.has exists.
type fakes struct {
	*Runtimes
	t *testing.T
}

const working = `case $1 in
info) if [ "$name" = podman ]; then echo '{"host": {}, "version": {"Version": "5"}}'; else echo '{"ServerVersion": "28"}'; fi ;;
image) [ -e "$0.has" ] && echo '[{"Id": "of-'$name'", "Os": "linux", "Architecture": "amd64"}]' ;;
pull) touch "$0.has" ;;
esac`

func newFakes(t *testing.T, docker, podman string) fakes {
	dir := t.TempDir()
	for name, script := range map[string]string{"docker": docker, "podman": podman} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\nname="+name+"; echo $name $* >> "+dir+"/calls\n"+script), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	return fakes{&Runtimes{Dir: dir, Clock: sysclock.New()}, t}
}

// calls returns the calls since the last time.
func (f fakes) calls() string {
	text, _ := os.ReadFile(f.Dir + "/calls")
	_ = os.Remove(f.Dir + "/calls")
	return string(text)
}

func (f fakes) provide(name string, args ...string) string {
	f.t.Helper()
	image, err := f.Provide(f.t.Context(), &Order{Name: name, Args: args})
	if err != nil {
		f.t.Fatal(err)
	}
	return image.ID
}

func TestImageComesFromTheRuntimeThatHasIt(t *testing.T) {
	f := newFakes(t, working, `touch "$0.has"; `+working)
	if id, calls := f.provide("mine"), f.calls(); id != "of-podman" || strings.Contains(calls, "pull") {
		t.Errorf("%s after\n%s", id, calls)
	}
	if f.provide("mine"); f.calls() != "podman image inspect docker.io/mine\n" {
		t.Error("the second attempt has asked more than podman")
	}
}

func TestPull(t *testing.T) {
	f := newFakes(t, "exit 1", working)
	for _, c := range []struct {
		name string
		args []string
		want string // the pull, if any
	}{
		{"python:3", nil, "podman pull docker.io/python:3"},
		{"python:3", []string{"--platform", "linux/amd64"}, ""},
		{"a/b", []string{"--platform=linux/arm64"}, "podman pull --platform=linux/arm64 docker.io/a/b"},
		{"nas:5000/a", []string{"--pull", "always", "--shm-size=1g"}, "podman pull nas:5000/a"},
		{"localhost/a", []string{"--pull=always"}, "podman pull localhost/a"},
	} {
		f.provide(c.name, c.args...)
		if calls := f.calls(); strings.Contains(calls, "pull") != (c.want != "") || !strings.Contains(calls, c.want+"\n") {
			t.Errorf("%s %v:\n%s", c.name, c.args, calls)
		}
	}
	if _, err := f.Provide(t.Context(), &Order{Name: "a", Args: []string{"--pull=never", "--platform=linux/s390x"}}); err == nil || strings.Contains(f.calls(), "pull") {
		t.Errorf("--pull=never: %v", err)
	}
}

// Podman lets a short name match any image whose name ends with it.
func TestAShortNameMeansNoImageOfAnotherRegistry(t *testing.T) {
	tier.Slow(t)
	busybox, _ := exec.LookPath("busybox") // New skips the test without it
	podman := podmantest.New(t, busybox, "")
	for _, entry := range podman.Env {
		name, value, _ := strings.Cut(entry, "=")
		t.Setenv(name, value)
	}
	for _, name := range []string{"nas:5000/someone/python:3.13", "nas:5000/localhost/tool", "nas:5000/docker.io/library/tool", "docker.io/library/alpine:3"} {
		podman.Must("tag", podmantest.Image, name)
	}
	id := strings.TrimSpace(podman.Must("image", "inspect", "--format={{.Id}}", podmantest.Image))
	rs := &Runtimes{Dir: t.TempDir(), Clock: sysclock.New()}
	for name, has := range map[string]bool{"python:3.13": false, "someone/python:3.13": false, "tool": false,
		"nas:5000/someone/python:3.13": true, "alpine:3": true, "busybox": true, id[:12]: true, "sha256:" + id: true} {
		image, err := rs.Provide(t.Context(), &Order{Name: name, Args: []string{"--pull=never"}})
		if has && image.ID != id || !has && (err == nil || !strings.Contains(err.Error(), "is not on this machine")) {
			t.Errorf("%s: %q, %v", name, image.ID, err)
		}
	}
}

func TestDockerOfTheSnapStoreWorksOnlyWithFilesThatItSees(t *testing.T) {
	f := newFakes(t, `[ $1 != info ] || exec echo '{"ServerVersion": "28", "DockerRootDir": "/var/snap/docker/common/var-lib-docker"}'; `+working, working)
	if f.Exe = "/usr/bin/lanjobs"; f.provide("a") != "of-podman" || !strings.Contains(f.Look()[0].Failure, "snap") {
		t.Errorf("%v", f.Look())
	}
	for path, hidden := range map[string]bool{"/home/anna/.local/bin/lanjobs": false, "/mnt/disk/data": false, "/homes/anna": true, "/var/lib/lanjobs": true} {
		if err := checkSnapSees("/home/anna", path); (err != nil) != hidden {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestTheVariablesOfAnImageAreRead(t *testing.T) {
	f := newFakes(t, `[ $1 != image ] || exec echo '[{"Id": "a", "Config": {"Env": ["A=b"]}}]'; `+working, working)
	if image, err := f.Provide(t.Context(), &Order{Name: "a"}); err != nil || strings.Join(image.env, " ") != "A=b" {
		t.Errorf("%+v, %v", image, err)
	}
}

// hastyClock lets the limit for a runtime's answer pass at once.
type hastyClock struct{ task.Clock }

func (c hastyClock) NewTimer(d time.Duration) task.Timer {
	if d == answerTimeout {
		d = 0
	}
	return c.Clock.NewTimer(d)
}

func TestRuntimesThatDoNotWorkAreAnUnmetNeed(t *testing.T) {
	for script, want := range map[string]string{"echo permission denied >&2; exit 1": "permission denied", "exec sleep 600": "did not end"} {
		f := newFakes(t, script, script)
		if want == "did not end" {
			f.Clock = hastyClock{f.Clock}
		}
		_, err := f.Provide(t.Context(), &Order{Name: "a"})
		if bad, ok := errors.AsType[*preflight.StartError](err); !ok || !bad.Unmet || !strings.HasPrefix(bad.Text, "neither docker nor podman works") || strings.Count(bad.Text, want) != 2 {
			t.Errorf("%s: %v", script, err)
		}
		if seen := f.Look(); len(seen) != 2 || !strings.Contains(seen[1].Failure, want) {
			t.Errorf("%s: %v", script, seen)
		}
	}
}

func TestFailedPullNamesTheRuntimeThatDoesNotWork(t *testing.T) {
	f := newFakes(t, "exit 1", `[ $1 != pull ] || exit 1; `+working)
	if _, err := f.Provide(t.Context(), &Order{Name: "a"}); err == nil || !strings.Contains(err.Error(), "docker does not work") {
		t.Error(err)
	}
}

func TestDaemonThatHasStoppedIsNoFailedPull(t *testing.T) {
	f := newFakes(t, `[ ! -e "$0.down" ] || exit 1; `+working, "exit 1")
	f.provide("a")
	if err := os.WriteFile(f.Dir+"/docker.down", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := f.Provide(t.Context(), &Order{Name: "a"})
	if bad, ok := errors.AsType[*preflight.StartError](err); !ok || !bad.Unmet {
		t.Error(err)
	}
}

func TestSharedRunEndsWithItsLastCaller(t *testing.T) {
	var s shared[int]
	began, joined, left := make(chan context.Context, 2), make(chan *lastWords), make(chan error)
	join := func() context.CancelFunc {
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			_, err := s.do(ctx, "image", func(w *lastWords) { joined <- w }, func(ctx context.Context, _ *lastWords) (int, error) {
				began <- ctx
				<-ctx.Done()
				return 0, nil
			})
			left <- err
		}()
		<-joined
		return cancel
	}
	first, second, work := join(), join(), <-began
	if first(); <-left == nil || work.Err() != nil {
		t.Error("the first caller has got a result, or has ended the run")
	}
	if second(); <-left == nil || work.Err() == nil || len(began) > 0 {
		t.Error("the run goes on without a caller, or there were two")
	}
}
