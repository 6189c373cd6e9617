package runner

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/system/fileop"
)

// This file is the node's side of leave_running. See "Programs that live on" in package guard.

// Leftovers are the programs that a successful task with leave_running has left. They stay under its lease until Disown. Forget kills them.
type Leftovers interface {
	// Programs returns their names.
	Programs() string
	// Expired reports whether they can no longer be disowned. It then kills any that still run.
	Expired() bool
	// Disown lets them live on, and reports whether it was in time. Call it when the cluster has accepted the success.
	Disown() bool
}

// refuseLeaveRunning returns an error if a stage needs leave_running, and the system cannot keep it.
func refuseLeaveRunning(goos, node string, stage *task.StageSpec) error {
	if !stage.LeaveRunning || goos != "windows" {
		return nil
	}
	return &preflight.StartError{Code: 126, OfMachine: true, Lacks: task.Need{Kind: task.NeedStart},
		Text: fmt.Sprintf("leave_running does not work on Windows (%s). Remove the key, and start the program as a Windows service", node)}
}

// allowLeftovers completes the launch of a task with leave_running.
func (r *Runner) allowLeftovers(l *guard.Launch) {
	l.LeaveRunning = true
	if unit := r.guards.groups.KillingUnit(); unit != "" {
		l.LeaveCaveat = fmt.Sprintf(". systemd kills them when %s stops or restarts, unless that unit gets KillMode=process", unit)
	}
}

// hasWaiting reports whether the guard holds programs of an ended attempt for Disown. The caller holds Runner.mu.
func (a *attempt) hasWaiting() bool {
	return a.ended && a.link != nil && a.exit.Leftovers != nil && a.exit.Leftovers.Waiting && !a.waitEnded
}

// killWaiting kills those programs. The caller holds Runner.mu.
func (a *attempt) killWaiting() {
	if a.hasWaiting() {
		a.waitEnded = true
		a.send(guard.Message{Op: guard.OpStop, Reason: task.StopFenced})
	}
}

// settleLeftovers adds to a final Exit what has become of the programs that its task has left, and kills them unless it is a success.
func (r *Runner) settleLeftovers(a *attempt, left *guard.Leftovers, out *Exit) {
	switch {
	case left == nil:
	case !a.succeeded(out.Outcome):
		r.mu.Lock()
		defer r.mu.Unlock()
		a.killWaiting()
	case a.record.LeaveRunning:
		out.Leftovers = &waitingPrograms{r, a, left}
	case !left.Helpers:
		out.Killed = left.String()
	}
}

// endAgents notes the shared agents that an ended attempt has left, and kills all of them once no task runs. The caller holds mu, so that
// no task starts meanwhile.
func (r *Runner) endAgents(left []guard.Agent) {
	for _, agent := range left {
		if !slices.Contains(r.agents, agent) {
			r.agents = append(r.agents, agent)
		}
	}
	if len(r.agents) == 0 {
		return
	}
	for _, a := range r.attempts {
		if a.link != nil && !a.ended {
			r.agents = r.agents[max(len(r.agents)-maxAgents, 0):]
			return
		}
	}
	for _, agent := range r.agents {
		killAgent(agent)
	}
	r.agents = nil
}

// maxAgents bounds Runner.agents. The oldest are forgotten, and live on unless they have ended by themselves.
const maxAgents = 1000

// waitingPrograms implements Leftovers.
type waitingPrograms struct {
	runner  *Runner
	attempt *attempt
	left    *guard.Leftovers
}

func (w *waitingPrograms) Programs() string { return w.left.String() }

func (w *waitingPrograms) Expired() bool {
	w.runner.mu.Lock()
	defer w.runner.mu.Unlock()
	return w.expired()
}

// expired goes by Deadlines.Term, so that OpDisown does not cross the guard's kill. The caller holds Runner.mu.
func (w *waitingPrograms) expired() bool {
	if w.runner.clock.Boot() >= w.attempt.deadlines.Term {
		w.attempt.killWaiting()
	}
	return !w.attempt.hasWaiting()
}

func (w *waitingPrograms) Disown() bool {
	r, a := w.runner, w.attempt
	sessions, _ := json.Marshal(w.left.Sessions) // cannot fail for a map of numbers
	err := files.WriteWhole(r.cfg.leftFile(a.x), sessions, 0o600)
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil { // the next start of the node would kill the programs, and tell nobody
		r.log.Error("cannot record the programs that a task leaves running", "execution", a.x, "error", err)
		a.killWaiting()
	}
	if w.expired() {
		return false
	}
	a.waitEnded = true
	a.send(guard.Message{Op: guard.OpDisown})
	return true
}

// leftSuffix ends the name of a file beside the private directory of an attempt whose programs were disowned. It has their sessions. While it
// exists, the attempt's files stay, because the programs may use them.
const leftSuffix = ".left"

func (c *Config) leftFile(x task.ExecutionID) string { return c.paths(x).Dir + leftSuffix }

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// sparesAtStart reports whether a starting node must leave the processes of an attempt alone. Without a directory the attempt is not of this
// node, but of one whose data was set aside.
func (r *Runner) sparesAtStart(x task.ExecutionID) bool {
	r.mu.Lock()
	isSupervised := r.attempts[x].isUnderLease()
	r.mu.Unlock()
	return isSupervised || exists(r.cfg.leftFile(x)) || !exists(r.cfg.paths(x).Dir)
}

// detachTime is how long disowned programs may need to detach themselves. Meanwhile a listing of processes can miss them.
const detachTime = time.Minute

// removeEndedLeftovers removes the files and control groups of disowned programs that have ended.
func (c *cleaner) removeEndedLeftovers() {
	entries, _ := os.ReadDir(filepath.Dir(c.cfg.leftFile("x"))) // findOld reports an error
	for _, e := range entries {
		name, isLeft := strings.CutSuffix(e.Name(), leftSuffix)
		if !isLeft {
			continue
		}
		x := task.ExecutionID(name)
		if c.haveEnded(x) && fileop.Remove(c.cfg.leftFile(x)) == nil {
			c.trash.Add(x)
			c.groups.RemoveDead()
		}
	}
}

// haveEnded reports whether the disowned programs of an attempt are gone.
func (c *cleaner) haveEnded(x task.ExecutionID) bool {
	path := c.cfg.leftFile(x)
	info, err := os.Stat(path)
	if err != nil || c.cfg.Clock.Wall().Sub(info.ModTime()).Abs() < detachTime {
		return false
	}
	var sessions map[int]uint64
	text, _ := os.ReadFile(path)
	_ = json.Unmarshal(text, &sessions) // a power cut may have emptied the file, and has ended the programs
	return !mayHaveProcesses(sessions, files.MarkName+"="+c.cfg.paths(x).Dir)
}
