package container

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/system/async"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/text/termtext"
)

// How long a runtime may take before it counts as hung. Starting a container may copy its whole image.
const (
	answerTimeout = 30 * time.Second
	startTimeout  = 5 * time.Minute
	quitTimeout   = 2 * time.Second // from SIGTERM to SIGKILL
)

// Runtime is a docker or podman that has answered.
type Runtime struct {
	Name     string // of its program
	Version  string
	Rootless bool // root in a container is the user of the node
	podman   bool // it is podman, perhaps under the name docker
	remapped bool // it maps the users of containers to others than those of the machine
	snap     bool // it is docker from the snap store
	wsl      bool // it is podman in WSL, where one device stands for all GPUs
	cpu      bool // it can limit CPUs
	memory   bool // it can limit memory

	path  string
	clock task.Clock
}

func (r *Runtime) String() string {
	if r.Rootless {
		return r.Name + " " + r.Version + " (rootless)"
	}
	return r.Name + " " + r.Version
}

// probe asks the runtime what it can do.
func (r *Runtime) probe(ctx context.Context) error {
	out, err := r.call(ctx, answerTimeout, nil, "info", "--format", "{{json .}}")
	if err != nil {
		return err
	}
	if err := r.readInfo(out); err != nil {
		return err
	}
	_, err = os.Stat(wslDevice)
	r.wsl = r.podman && err == nil
	return nil
}

func (r *Runtime) readInfo(out []byte) error {
	var info struct {
		// docker
		ServerVersion, OperatingSystem string
		DockerRootDir                  string
		ServerErrors, SecurityOptions  []string
		MemoryLimit, CPUCfsQuota       bool
		// podman
		Version struct{ Version string }
		Host    *struct {
			CgroupControllers []string
			Security          struct{ Rootless bool }
		}
	}
	if err := json.Unmarshal(out, &info); err != nil {
		return fmt.Errorf("its answer to info cannot be read: %w", err)
	}
	if h := info.Host; h != nil {
		r.podman = true
		r.Version = info.Version.Version
		r.Rootless = h.Security.Rootless
		r.cpu, r.memory = slices.Contains(h.CgroupControllers, "cpu"), slices.Contains(h.CgroupControllers, "memory")
		return nil
	}
	r.Version = info.ServerVersion
	r.cpu = info.CPUCfsQuota
	r.memory = info.MemoryLimit
	r.Rootless, r.remapped = slices.Contains(info.SecurityOptions, "name=rootless"), slices.Contains(info.SecurityOptions, "name=userns")
	r.snap = strings.HasPrefix(info.DockerRootDir, "/var/snap/") || strings.HasPrefix(info.OperatingSystem, "Ubuntu Core")
	switch {
	case r.Version == "": // some versions exit with 0 although the daemon does not answer
		return errors.New(cmp.Or(strings.Join(info.ServerErrors, "; "), "its daemon does not answer"))
	case info.OperatingSystem == "Docker Desktop":
		return errors.New("it is Docker Desktop, whose containers run in a virtual machine; install Docker Engine")
	}
	return nil
}

// call runs the runtime and returns its standard output. A limit of 0 means none. If said is not nil, it gets all output as it comes.
func (r *Runtime) call(ctx context.Context, limit time.Duration, said *lastWords, args ...string) ([]byte, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if limit > 0 {
		go func() {
			if async.WaitFor(ctx, r.clock, limit, nil) {
				cancel(fmt.Errorf("%s %s did not end within %s", r.Name, args[0], limit))
			}
		}()
	}
	var out bytes.Buffer
	var stdout io.Writer = said
	if said == nil {
		said, stdout = &lastWords{}, &out
	}
	cmd := exec.CommandContext(ctx, r.path, args...)
	cmd.Dir = "/"
	cmd.Env = runtimeEnv()
	cmd.Stdout = stdout
	cmd.Stderr = said
	cmd.WaitDelay = quitTimeout
	tieToNode(cmd)
	ended := make(chan error, 1)
	go func() { // nobody waits for a runtime that survives SIGKILL
		runtime.LockOSThread() // the parent-death signal comes when the thread that has forked ends
		sysclock.UsualTimers()
		defer runtime.UnlockOSThread()
		ended <- cmd.Run()
	}()
	select {
	case err := <-ended:
		switch {
		case err == nil, errors.Is(err, exec.ErrWaitDelay): // a background process of the runtime has kept a pipe open
			return out.Bytes(), nil
		case ctx.Err() == nil:
			return nil, errors.New(cmp.Or(said.line(), err.Error()))
		}
	case <-ctx.Done():
		async.WaitFor(context.Background(), r.clock, 2*quitTimeout, closedAfter(ended))
	}
	return nil, context.Cause(ctx)
}

func closedAfter(ended <-chan error) <-chan struct{} {
	c := make(chan struct{})
	go func() { <-ended; close(c) }()
	return c
}

// runtimeEnv returns the environment of the node without what is meant for the node alone. Given systemd's socket, podman would make the
// container's monitor the main process of the service.
func runtimeEnv() []string {
	return slices.DeleteFunc(os.Environ(), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return name == files.MarkName || name == "NOTIFY_SOCKET" || strings.HasPrefix(name, "LISTEN_")
	})
}

// lastWords keeps the end of what a runtime prints.
type lastWords struct {
	mu   sync.Mutex
	tail []byte
}

func (w *lastWords) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.tail = append(w.tail, p...)
	w.tail = w.tail[max(0, len(w.tail)-task.MaxTailBytes):]
	return len(p), nil
}

// line returns the last line that says more than where to find help.
func (w *lastWords) line() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, line := range slices.Backward(strings.Split(termtext.Plain(string(w.tail)), "\n")) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.Contains(line, " --help'") && !strings.HasPrefix(line, "Usage:") && line != "errors pretty printing info" {
			if _, quoted, logged := strings.Cut(line, " msg="); logged && strings.HasPrefix(line, "time=") { // a line of podman's log
				if text, err := strconv.Unquote(quoted); err == nil {
					line = text
				}
			}
			return strings.TrimPrefix(strings.TrimPrefix(line, "Error: "), "docker: ")
		}
	}
	return ""
}
