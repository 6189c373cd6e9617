package runner

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/bell"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
)

func deadlineFile(dir string) string { return filepath.Join(dir, "deadlines") }

// deadlineNotes writes the deadlines of running attempts to disk. They are for a node that starts and finds a guard that hangs: its tasks
// may be past their deadlines and already run elsewhere, and the node cannot ask that guard. The guard's journal has only the first
// deadlines.
//
// No caller waits for a slow disk. The file then has older deadlines, which only affects a guard that hangs.
type deadlineNotes struct {
	path string
	last map[task.ExecutionID]task.Boot      // what run was given last
	next chan map[task.ExecutionID]task.Boot // capacity 1
}

func newDeadlineNotes(dir string) *deadlineNotes {
	return &deadlineNotes{path: deadlineFile(dir), next: make(chan map[task.ExecutionID]task.Boot, 1)}
}

// keep stores the deadlines of all running attempts. Only one goroutine may call it.
func (n *deadlineNotes) keep(kills map[task.ExecutionID]task.Boot) {
	if maps.Equal(kills, n.last) {
		return
	}
	select {
	case n.next <- kills:
		n.last = kills
	default: // the disk is slow; the next call brings newer ones
	}
}

func (n *deadlineNotes) run(ctx context.Context, log *slog.Logger) {
	for {
		select {
		case <-ctx.Done():
			return
		case kills := <-n.next:
			data, err := json.Marshal(kills)
			if err == nil {
				err = files.WriteWhole(n.path, data, 0o600)
			}
			if err != nil {
				log.Warn("cannot store the deadlines of running attempts", "error", err)
			}
		}
	}
}

// EndOverdue kills processes of a runner's folder that are past their deadline, without asking the guards, until ctx ends. It is for the
// start of a node: if a guard hangs, nothing else stops its tasks. It must end before leases are renewed again.
func EndOverdue(ctx context.Context, dir string, clock task.Clock, log *slog.Logger) {
	kills := lastDeadlines(dir)
	for len(kills) > 0 {
		now := clock.Boot()
		var targets []target
		for x, kill := range kills {
			if now >= kill.Add(backstopLate) {
				targets = append(targets, target{mark: files.MarkPrefix(dir) + string(x)})
				delete(kills, x)
			}
		}
		if len(targets) > 0 {
			killed := 0
			untilNone(clock, log, func() (int, error) {
				n, err := killTargets(targets, 0, nil)
				killed += n
				return n, err
			})
			if killed > 0 {
				log.Warn("killed processes past their deadline; their guard did not", "count", killed)
			}
			continue
		}
		if !bell.Sleep(ctx, clock, pollInterval) {
			return
		}
	}
}

// lastDeadlines returns the deadlines on disk of all attempts that have not ended.
func lastDeadlines(dir string) map[task.ExecutionID]task.Boot {
	kills := map[task.ExecutionID]task.Boot{}
	journals, _ := filepath.Glob(filepath.Join(files.GuardDir(dir), "*.journal")) // fails only for an invalid pattern
	for _, path := range journals {
		for x, e := range peekJournal(path) {
			rec := &record{}
			if e.Exit == nil && json.Unmarshal(e.Record, rec) == nil && rec.Kill > 0 {
				kills[x] = rec.Kill
			}
		}
	}
	var later map[task.ExecutionID]task.Boot
	data, err := os.ReadFile(deadlineFile(dir))
	if err != nil || json.Unmarshal(data, &later) != nil {
		return kills
	}
	for x, kill := range later {
		if first, runs := kills[x]; runs {
			kills[x] = max(first, kill)
		}
	}
	return kills
}

// peekJournal reads the journal of a guard that may be writing to it.
func peekJournal(path string) map[task.ExecutionID]*guard.JournalEntry {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil // the guard has just ended
	}
	j := &guard.Journal{Live: map[task.ExecutionID]*guard.JournalEntry{}}
	for line := range bytes.Lines(data) {
		if text, whole := strings.CutSuffix(string(line), "\n"); whole {
			j.Replay([]byte(text), &guard.Hello{})
		}
	}
	return j.Live
}

// untilNone repeats a search, which kills the processes that it finds, until it finds none.
func untilNone(clock task.Clock, log *slog.Logger, search func() (int, error)) {
	begin := clock.Awake()
	for wait := time.Millisecond; ; wait = min(2*wait, 50*time.Millisecond) {
		n, err := search()
		switch {
		case err != nil:
			log.Error("cannot search for processes", "error", err)
			return
		case n == 0:
			return
		case clock.Awake()-begin > strayBound:
			log.Error("processes survive SIGKILL", "count", n)
			return
		}
		<-clock.After(wait)
	}
}
