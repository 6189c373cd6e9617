//go:build e2e && linux

package chaos

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"lanjobs/cli/tests/chaos/chaostest"
	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

var panicked = regexp.MustCompile(`panic:|fatal error:`)

// settle waits, after the last fault, until the cluster is whole and has done all its work. It reports whether the run goes on.
func (r *chaosRun) settle() bool {
	calm := time.Now()
	r.await(func() string {
		for _, c := range r.computers {
			r.revive(c)
			if v := r.statusAt(c); v.Health != apitype.Healthy || r.Ready(&v) != len(r.computers) {
				return fmt.Sprintf("%s sees %d ready machines, and says: %s", c.Name, r.Ready(&v), v.Sentence)
			}
		}
		return ""
	})
	r.await(func() string {
		if !slices.ContainsFunc(r.lines(0), func(l chaostest.Line) bool {
			return l.Verb == chaostest.RunsAt && l.N >= calm.Unix()
		}) {
			return "the schedule has not run since the last fault"
		}
		return ""
	})
	r.request("POST", "schedules/"+string(chaostest.Scheduled)+"/pause", nil, nil)
	return r.await(func() string {
		var open apitype.JobList
		if r.request("GET", "jobs?state=pending,running&limit=1", nil, &open) && len(open.Items) > 0 {
			var why json.RawMessage
			r.request("GET", "jobs/"+string(open.Items[0].ID)+"/why", nil, &why)
			return fmt.Sprintf("job %s (%s) is %s: %s", open.Items[0].ID, open.Items[0].Name, open.Items[0].State, why)
		}
		return r.retryBlamed()
	})
}

// retryBlamed retries a job with a shard that three crashes have hit by chance, which lanjobs rightly takes for their cause. See "dangerous
// shards stop" in docs/internals/laws.md. It returns "" if there is none. Jobs that have failed for another reason are left to the verdict.
func (r *chaosRun) retryBlamed() string {
	var failed apitype.JobList
	r.request("GET", "jobs?state=failed", nil, &failed)
	for _, j := range failed.Items {
		var shards apitype.List[apitype.ShardView]
		r.request("GET", fmt.Sprintf("jobs/%s/shards?state=failed&attempts=1", j.ID), nil, &shards)
		hasOtherReason := slices.ContainsFunc(shards.Items, func(s apitype.ShardView) bool { return !isBlamedForCrashes(s) })
		if len(shards.Items) > 0 && !hasOtherReason {
			r.request("POST", fmt.Sprintf("jobs/%s/retry", j.ID), apitype.RetryBody{}, nil)
			return fmt.Sprintf("job %s is retried", j.ID)
		}
	}
	return ""
}

// isBlamedForCrashes reports whether so many crashes have hit a shard that lanjobs takes it for their cause.
func isBlamedForCrashes(s apitype.ShardView) bool {
	crashes := slices.DeleteFunc(slices.Clone(s.History), func(a apitype.AttemptView) bool { return !task.End(a.State).Crashed() })
	return len(crashes) >= 3
}

// fetchJobs records all jobs, and their results and outputs.
func (r *chaosRun) fetchJobs() {
	var jobs apitype.JobList
	r.request("GET", "jobs?limit=10000", nil, &jobs)
	var results []chaostest.Result
	histories := map[task.JobID][]apitype.ShardView{}
	add := func(job task.JobID, name string, content []byte) *chaostest.Result {
		fence, payload := chaostest.Unsign(content)
		results = append(results, chaostest.Result{Job: job, Name: name, Fence: fence, Payload: chaostest.SumOf(payload)})
		return &results[len(results)-1]
	}
	for _, j := range jobs.Items {
		var files apitype.List[apitype.ResultView]
		var shards apitype.List[apitype.ShardView]
		work := chaostest.Work(j.Name)
		switch {
		case j.HasResults:
			r.request("GET", fmt.Sprintf("jobs/%s/results", j.ID), nil, &files)
		case work == chaostest.Moving || work == chaostest.Hungry:
			r.request("GET", fmt.Sprintf("jobs/%s/shards?attempts=1", j.ID), nil, &shards)
			histories[j.ID] = shards.Items
		case work == chaostest.Steps || work == chaostest.Burst || work == chaostest.List:
			r.request("GET", fmt.Sprintf("jobs/%s/shards?limit=%d", j.ID, burstShards), nil, &shards)
		}
		for _, f := range files.Items {
			content := r.insist(r.door, harness.Request{Method: "GET", Path: fmt.Sprintf("jobs/%s/results/%s/%d/%s", j.ID, f.Stage, f.Shard, f.Name)})
			file := add(j.ID, f.Name, content)
			file.Listed, file.Fetched = f.Sum, chaostest.SumOf(content)
		}
		for _, s := range shards.Items {
			if work == chaostest.Burst {
				add(j.ID, fmt.Sprint("shard", s.Shard), chaostest.Sign(s.Fence, nil))
			}
			for _, output := range s.Outputs {
				add(j.ID, output.Name, []byte(output.Value))
			}
		}
	}
	r.record(func(h *chaostest.History) { h.Jobs, h.Results, h.Shards = jobs.Items, results, histories })
}

// fetchLedgers returns the digests of all ledgers, once they have the same entries.
func (r *chaosRun) fetchLedgers() (replicas []chaostest.Replica) {
	r.await(func() string {
		replicas = nil
		for _, c := range r.computers {
			_, backup := c.Send(r.over, harness.Request{Method: "GET", Path: "backup"}, harness.Patience)
			head, _, err := transport.SplitBackup(backup)
			if err != nil {
				return fmt.Sprintf("%s makes no backup: %.500s", c.Name, backup)
			}
			replicas = append(replicas, chaostest.Replica{Machine: c.Name, Index: head.Index, Digest: head.Digest})
			if head.Index != replicas[0].Index {
				return fmt.Sprintf("the machines are at different entries: %+v", replicas)
			}
		}
		return ""
	})
	return replicas
}

// noteLeftovers waits until find returns nothing on any machine, and otherwise records what it returns.
func (r *chaosRun) noteLeftovers(find func(*computer) []string) {
	var left []string
	r.within(harness.Patience, func() bool {
		left = nil
		for _, c := range r.computers {
			left = append(left, task.Map(find(c), func(what string) string { return c.Name + ": " + what })...)
		}
		return len(left) == 0
	})
	r.record(func(h *chaostest.History) { h.Left = append(h.Left, left...) })
}

func commandLines(processes []harness.Process) []string {
	return task.Map(processes, func(p harness.Process) string { return fmt.Sprint("process ", p.PID, p.Words) })
}

// shutDown stops all nodes, and records what they leave.
func (r *chaosRun) shutDown() {
	r.noteLeftovers(func(c *computer) []string {
		files, _ := filepath.Glob(filepath.Join(c.Dir, "runner", "attempt", "*"))
		sockets, _ := filepath.Glob(filepath.Join(c.Dir, "runner", "s", "x*"))
		return slices.Concat(commandLines(c.processes(ofTask)), files, sockets)
	})
	replicas := r.fetchLedgers()
	for _, c := range r.computers {
		r.revive(c)
		c.send(syscall.SIGTERM, ofNode)
	}
	r.noteLeftovers(func(c *computer) []string { return commandLines(c.processes()) })
	for i := range replicas {
		replicas[i].Audit = r.computers[i].audit()
	}
	r.record(func(h *chaostest.History) { h.Replicas = replicas })
}

// audit reads the audit log from the disk. It leaves out a line that a power cut has damaged, whose event the node has written again.
func (c *computer) audit() (events []task.Event) {
	files, _ := filepath.Glob(filepath.Join(c.Dir, "audit", "audit*.jsonl"))
	for _, file := range files {
		text, err := os.ReadFile(file)
		c.Check(err)
		for line := range strings.Lines(string(text)) {
			if e := (task.Event{}); json.Unmarshal([]byte(line), &e) == nil {
				events = append(events, e)
			}
		}
	}
	return events
}

// finalHistory returns the history with the lines of the tasks, and the panics in the logs of nodes and guards.
func (r *chaosRun) finalHistory() *chaostest.History {
	r.mu.Lock()
	h := r.history
	r.mu.Unlock()
	h.Lines = r.lines(0)
	for _, c := range r.computers {
		for _, log := range c.logs() {
			text, _ := os.ReadFile(log)
			if at := panicked.FindIndex(text); at != nil {
				h.Crashes = append(h.Crashes, fmt.Sprintf("%s: %.2000s", log, text[at[0]:]))
			}
		}
	}
	return &h
}

func (c *computer) logs() []string {
	guards, _ := filepath.Glob(filepath.Join(c.Dir, "runner", "guard", "*.log"))
	return append(guards, c.Log)
}

// keepLogs copies all that helps to explain a run into a new folder, and returns its path.
func (r *chaosRun) keepLogs(seed uint64, h *chaostest.History) string {
	dir, err := os.MkdirTemp("", fmt.Sprintf("lanjobs-chaos-%d-", seed))
	if err != nil {
		r.T.Fatal(err)
	}
	var story strings.Builder
	for _, e := range r.Ledger.Lines() {
		fmt.Fprintf(&story, "%s %s %s/%d fence %d on %s: %s\n", e.At.Format("15:04:05.000"), e.Event, e.Job, e.Shard, e.Fence, e.Node, e.Note)
	}
	r.Write(filepath.Join(dir, "tasks-and-faults.txt"), story.String())
	history, _ := json.Marshal(h) // it has only plain values
	r.Write(filepath.Join(dir, "history.json"), string(history))
	for _, c := range r.computers {
		own := filepath.Join(dir, c.Name)
		c.Check(os.Mkdir(own, 0o700))
		for _, from := range append(c.logs(), filepath.Join(c.Dir, "audit"), filepath.Join(c.Dir, "runner", "log")) {
			r.Command("cp", "-r", from, own) // a machine without power has no disk
		}
	}
	return dir
}
