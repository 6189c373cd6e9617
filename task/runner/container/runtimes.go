package container

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/system/async"
	"lanjobs/task/system/reading"
)

// programs lists the runtimes, the preferred one first.
var programs = []string{"docker", "podman"}

// How long the answer of a runtime is believed. A failure must be forgotten before the leader tries this machine again.
const (
	worksFor = 10 * time.Minute
	failsFor = 10 * time.Second
)

// Runtimes finds the runtimes of a node. It calls one only when a job needs it, because podman creates files at its first call.
type Runtimes struct {
	Dir   string // the folder of the runner
	Exe   string // this program
	Clock task.Clock

	probes shared[*Runtime]
	pulls  shared[Image]
	rounds roundImages

	mu      sync.Mutex
	known   map[string]verdict // by program
	holders map[string]string  // by image, the program that was last used for it
}

type verdict struct {
	runtime *Runtime // nil if err is set
	err     error
	until   time.Duration // by Clock.Awake
}

var errNotInstalled = errors.New("not installed")

// installed returns the path of a runtime's program, or "".
func installed(name string) string {
	path, _ := reading.Ask(context.Background(), reading.Process, "the folders of the PATH", func(context.Context) (string, error) { return search(name), nil })
	return path
}

func search(name string) string {
	for _, dir := range filepath.SplitList(preflight.JobPath()) {
		if path, err := exec.LookPath(filepath.Join(dir, name)); err == nil && filepath.IsAbs(dir) && runtime.GOOS == "linux" {
			return path
		}
	}
	return ""
}

// get returns a runtime if it works.
func (rs *Runtimes) get(ctx context.Context, name string) (*Runtime, error) {
	if v := rs.last(name); rs.Clock.Awake() < v.until {
		return v.runtime, v.err
	}
	return rs.probes.do(ctx, name, nil, func(ctx context.Context, _ *lastWords) (*Runtime, error) {
		r := &Runtime{Name: name, path: installed(name), clock: rs.Clock}
		v := verdict{err: errNotInstalled}
		if r.path != "" {
			v.err = rs.markUsed(name)
		}
		if v.err == nil {
			v.err = r.probe(ctx)
		}
		if v.err == nil && r.snap { // every container mounts these two
			v.err = checkSnapSees(rs.Exe, rs.Dir)
		}
		v.until = rs.Clock.Awake() + failsFor
		if v.err == nil {
			v.runtime, v.until = r, rs.Clock.Awake()+worksFor
		}
		if ctx.Err() == nil {
			rs.remember(name, v)
		}
		return v.runtime, v.err
	})
}

func (rs *Runtimes) last(name string) verdict {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	return rs.known[name]
}

func (rs *Runtimes) remember(name string, v verdict) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if rs.known == nil {
		rs.known = map[string]verdict{}
	}
	rs.known[name] = v
}

// doubt makes the next use of a runtime ask it again. A call has failed, perhaps because its daemon has stopped.
func (rs *Runtimes) doubt(r *Runtime) { rs.remember(r.Name, verdict{runtime: r}) }

// usedFile exists once the node has called a runtime. Only such a runtime can have its leftovers.
func (rs *Runtimes) usedFile(name string) string { return filepath.Join(rs.Dir, "uses-"+name) }

func (rs *Runtimes) markUsed(name string) error { return os.WriteFile(rs.usedFile(name), nil, 0o600) }

// Used reports whether the node has ever called a runtime.
func (rs *Runtimes) Used() bool { return slices.ContainsFunc(programs, rs.used) }

func (rs *Runtimes) used(name string) bool {
	_, err := os.Stat(rs.usedFile(name))
	return err == nil
}

// Look returns the installed runtimes with their last answers. It calls none of them.
func (rs *Runtimes) Look() (out []task.RuntimeStatus) {
	for _, name := range programs {
		if installed(name) == "" {
			continue
		}
		v, s := rs.last(name), task.RuntimeStatus{Name: name}
		if v.runtime != nil {
			s.Works = v.runtime.String()
		} else if v.err != nil && !errors.Is(v.err, errNotInstalled) {
			s.Failure = task.OneLine(v.err.Error())
		}
		out = append(out, s)
	}
	return out
}

// Check returns the state of the installed runtimes. It first asks those again that jobs have needed before.
func (rs *Runtimes) Check(ctx context.Context) []task.RuntimeStatus {
	var asking sync.WaitGroup
	for _, name := range programs {
		if rs.used(name) {
			rs.remember(name, verdict{})
			asking.Go(func() { _, _ = rs.get(ctx, name) }) // Look reports the result
		}
	}
	asking.Wait()
	return rs.Look()
}

// ownerLabel is the label by which a node finds its containers. Its value tells apart the nodes of one machine.
const ownerLabel = "lanjobs.node"

func (rs *Runtimes) owner() string {
	sum := sha256.Sum256([]byte(rs.Dir))
	return fmt.Sprintf("%x", sum[:6])
}

func (rs *Runtimes) label() string { return ownerLabel + "=" + rs.owner() }

func (rs *Runtimes) namePrefix() string { return "lanjobs-" + rs.owner() + "-" }

// containerName ends with a random word, because a node that joins another cluster gets the same execution ids again.
func (rs *Runtimes) containerName(x task.ExecutionID) string {
	return rs.namePrefix() + string(x) + "-" + strings.ToLower(rand.Text()[:6])
}

// Sweep removes the containers of this node and their volumes, except those of the attempts that keep names.
func (rs *Runtimes) Sweep(ctx context.Context, keep func(task.ExecutionID) bool) error {
	var errs []error
	for _, name := range programs {
		if !rs.used(name) || rs.last(name).err != nil { // one that does not work has been reported to the jobs that needed it
			continue
		}
		if r, err := rs.get(ctx, name); err == nil {
			errs = append(errs, rs.sweep(ctx, r, keep))
		}
	}
	return errors.Join(errs...)
}

func (rs *Runtimes) sweep(ctx context.Context, r *Runtime, keep func(task.ExecutionID) bool) error {
	removeListed := func(list []string, remove ...string) error {
		out, err := r.call(ctx, answerTimeout, nil, append(list, "--filter", "label="+rs.label())...)
		left := slices.DeleteFunc(strings.Fields(string(out)), func(name string) bool {
			rest, ours := strings.CutPrefix(name, rs.namePrefix()) // an image that was committed from a container passes on its label
			x, _, _ := strings.Cut(rest, "-")
			return !ours || keep(task.ExecutionID(x))
		})
		if len(left) > 0 {
			_, err = r.call(ctx, startTimeout, nil, append(remove, left...)...)
		}
		return err
	}
	err := removeListed([]string{"ps", "--all", "--format", "{{.Names}}"}, "rm", "--force", "--volumes")
	if err != nil || r.podman {
		return err
	}
	return removeListed([]string{"volume", "ls", "--quiet", "--filter", "dangling=true"}, "volume", "rm") // see readOnlyArgs
}

// shared lets concurrent callers share one run of a slow function. The run is cancelled when the last of them has left.
type shared[T any] struct {
	mu   sync.Mutex
	runs map[string]*sharedRun[T]
}

type sharedRun[T any] struct {
	waiting int
	cancel  context.CancelFunc
	said    lastWords
	done    chan struct{} // closed when value and err are set
	value   T
	err     error
}

// do returns the result of work, or of the run that has the same key. If listen is not nil, it is called with the output of the run.
func (s *shared[T]) do(ctx context.Context, key string, listen func(*lastWords), work func(context.Context, *lastWords) (T, error)) (value T, err error) {
	s.mu.Lock()
	run := s.runs[key]
	if run == nil {
		own, cancel := context.WithCancel(context.WithoutCancel(ctx))
		run = &sharedRun[T]{cancel: cancel, done: make(chan struct{})}
		if s.runs == nil {
			s.runs = map[string]*sharedRun[T]{}
		}
		s.runs[key] = run
		go func() {
			defer close(run.done)
			run.value, run.err = work(own, &run.said)
		}()
	}
	run.waiting++
	s.mu.Unlock()
	if listen != nil {
		listen(&run.said)
	}
	err = context.Canceled
	if async.Wait(ctx, run.done) {
		value, err = run.value, run.err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	run.waiting--
	if run.waiting == 0 {
		run.cancel()
		delete(s.runs, key)
	}
	return value, err
}
