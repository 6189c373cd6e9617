//go:build e2e && linux

package e2e

import (
	"bufio"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// taskGates holds the tasks of one folder at the gates of userScript.
type taskGates struct {
	dir      string
	arrivals chan gateArrival
	waiting  []gateArrival
	jobs     []string // that have had a task at a gate
}

// gateArrival is a task that waits for a line in its fifo.
type gateArrival struct{ job, fifo string }

func newTaskGates(t *testing.T) *taskGates {
	g := &taskGates{dir: t.TempDir(), arrivals: make(chan gateArrival)}
	path := filepath.Join(g.dir, "arrivals")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	fifo, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = fifo.Close() })
	go func() {
		for lines := bufio.NewScanner(fifo); lines.Scan(); {
			job, gate, _ := strings.Cut(lines.Text(), " ")
			select {
			case g.arrivals <- gateArrival{job, gate}:
			case <-t.Context().Done():
			}
		}
	}()
	return g
}

// open lets the waiting tasks pass. It does not block on the fifo of a task that was killed, because it opens each for reading too.
func (g *taskGates) open() error {
	for _, task := range g.waiting {
		fifo, err := os.OpenFile(task.fifo, os.O_RDWR, 0)
		if err != nil {
			return err
		}
		_, err = fifo.WriteString("\n")
		_ = fifo.Close()
		if err != nil {
			return err
		}
	}
	g.waiting = nil
	return nil
}

// userRun is a line that the user has typed. Its tasks advance only while the user calls toNextGate or finish.
type userRun struct {
	story   *userStory
	line    userLine
	isSync  bool
	process *typed
	ended   chan struct{}

	startedJob bool // a task of a new job has run

	// After the end:
	code   int
	output string
	said   string
}

func (s *userStory) start(line userLine, flags ...string) *userRun {
	s.note("$ %s", line.text(flags...))
	r := &userRun{story: s, line: line, isSync: slices.Contains(flags, "--sync"), ended: make(chan struct{})}
	r.process = typeLine(s.lab, s.lab.Nodes[0], s.folder.dir, "exec "+line.text(flags...))
	go func() {
		_ = r.process.Wait() // collect reads the exit code
		close(r.ended)
	}()
	return r
}

// toNextGate waits until a task stops at a gate. It returns false if the command ends first.
func (r *userRun) toNextGate() bool {
	g := r.story.gates
	r.story.folder.must(g.open())
	select {
	case <-r.ended:
		return false
	case task := <-g.arrivals:
		g.waiting = append(g.waiting, task)
		if !slices.Contains(g.jobs, task.job) {
			g.jobs = append(g.jobs, task.job)
			r.startedJob = true
		}
		return true
	}
}

// passGates stops at the last of so many gates, or at the end of the command.
func (r *userRun) passGates(count int) {
	for range count {
		if r.toNextGate() {
			r.story.note("a task is at %s", filepath.Ext(r.story.gates.waiting[0].fifo))
		}
	}
}

// finish lets all tasks pass until the command ends.
func (r *userRun) finish() {
	for r.toNextGate() {
	}
	r.collect()
}

// interrupt presses Ctrl-C. A task that is at a gate stays there.
func (r *userRun) interrupt() {
	r.story.note("Ctrl-C")
	_ = r.process.Process.Signal(os.Interrupt) // the command may have ended
	<-r.ended
	r.collect()
}

// collect reads what the command has left, and checks the laws that hold after any run.
func (r *userRun) collect() {
	s := r.story
	r.code = r.process.ProcessState.ExitCode()
	r.said = r.process.diag.String()
	r.output = r.process.out.String()
	if r.line.redirect != "" {
		r.output = s.folder.read(r.line.redirect)
	}
	s.note("%s%sexit code %d", r.output, r.said, r.code)
	if r.code < 0 {
		s.t.Fatal("the command was killed")
	}
	s.checkNothingIsLost()
	s.checkNoReportIsKept()
}

// closingSays reports whether the summary, or the remark on the line before it, has some words.
func (r *userRun) closingSays(words string) bool {
	lines := strings.Split(strings.TrimSpace(r.said), "\n")
	closing := lines[max(len(lines)-2, 0):]
	return slices.ContainsFunc(closing, func(line string) bool { return strings.Contains(line, words) })
}

// claimsSuccess reports whether a user would take all answers for up to date.
func (r *userRun) claimsSuccess() bool {
	return r.code == 0
}
