//go:build e2e && linux

package cli_test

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

	"lanjobs/cli/chaostest"
	"lanjobs/task"
	"lanjobs/transport"
)

var panicked = regexp.MustCompile(`panic:|fatal error:`)

// settle waits, after the last fault, until the cluster is whole and has done all its work. It reports whether the run goes on.
func (r *chaosRun) settle() bool {
	calm := time.Now()
	r.await(func() string {
		for _, c := range r.computers {
			r.revive(c)
			if v := r.statusAt(c); v.Health != task.Healthy || r.ready(&v) != len(r.computers) {
				return fmt.Sprintf("%s sees %d ready machines, and says: %s", c.name, r.ready(&v), v.Sentence)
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
		var open task.JobList
		if r.request("GET", "jobs?state=pending,running&limit=1", nil, &open) && len(open.Items) > 0 {
			var why json.RawMessage
			r.request("GET", "jobs/"+string(open.Items[0].ID)+"/why", nil, &why)
			return fmt.Sprintf("job %s (%s) is %s: %s", open.Items[0].ID, open.Items[0].Name, open.Items[0].State, why)
		}
		return r.retryBlamed()
	})
}

// retryBlamed retries a job with a shard that three crashes have hit by chance, which lanjobs rightly takes for their cause. See "dangerous
// shards stop" in docs/RULES.md. It returns "" if there is none. Jobs that have failed for another reason are left to the verdict.
func (r *chaosRun) retryBlamed() string {
	var failed task.JobList
	r.request("GET", "jobs?state=failed", nil, &failed)
	for _, j := range failed.Items {
		var shards task.List[task.ShardView]
		r.request("GET", fmt.Sprintf("jobs/%s/shards?state=failed&attempts=1", j.ID), nil, &shards)
		if len(shards.Items) > 0 && !slices.ContainsFunc(shards.Items, func(s task.ShardView) bool {
			return len(slices.DeleteFunc(s.History, func(a task.AttemptView) bool { return !task.End(a.State).Crashed() })) < 3
		}) {
			r.request("POST", fmt.Sprintf("jobs/%s/retry", j.ID), transport.RetryBody{}, nil)
			return fmt.Sprintf("job %s is retried", j.ID)
		}
	}
	return ""
}

// fetchJobs records all jobs, and their results and outputs.
func (r *chaosRun) fetchJobs() {
	var jobs task.JobList
	r.request("GET", "jobs?limit=10000", nil, &jobs)
	var results []chaostest.Result
	add := func(job task.JobID, name string, content []byte) *chaostest.Result {
		fence, payload := chaostest.Unsign(content)
		results = append(results, chaostest.Result{Job: job, Name: name, Fence: fence, Payload: chaostest.SumOf(payload)})
		return &results[len(results)-1]
	}
	for _, j := range jobs.Items {
		var files task.List[task.ResultView]
		var shards task.List[task.ShardView]
		work := chaostest.Work(j.Name)
		if j.HasResults {
			r.request("GET", fmt.Sprintf("jobs/%s/results", j.ID), nil, &files)
		} else if work == chaostest.Steps || work == chaostest.Burst || work == chaostest.List {
			r.request("GET", fmt.Sprintf("jobs/%s/shards?limit=%d", j.ID, burstShards), nil, &shards)
		}
		for _, f := range files.Items {
			content := r.insist(r.door, apiCall{method: "GET", path: fmt.Sprintf("jobs/%s/results/%s/%d/%s", j.ID, f.Stage, f.Shard, f.Name)})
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
	r.record(func(h *chaostest.History) { h.Jobs, h.Results = jobs.Items, results })
}

// fetchLedgers returns the digests of all ledgers, once they have the same entries.
func (r *chaosRun) fetchLedgers() (replicas []chaostest.Replica) {
	r.await(func() string {
		replicas = nil
		for _, c := range r.computers {
			_, backup := c.ask(r.over, apiCall{method: "GET", path: "backup"}, patience)
			head, _, err := transport.SplitBackup(backup)
			if err != nil {
				return fmt.Sprintf("%s makes no backup: %.500s", c.name, backup)
			}
			replicas = append(replicas, chaostest.Replica{Machine: c.name, Index: head.Index, Digest: head.Digest})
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
	r.within(patience, func() bool {
		left = nil
		for _, c := range r.computers {
			left = append(left, task.Map(find(c), func(what string) string { return c.name + ": " + what })...)
		}
		return len(left) == 0
	})
	r.record(func(h *chaostest.History) { h.Left = append(h.Left, left...) })
}

func commandLines(processes []process) []string {
	return task.Map(processes, func(p process) string { return fmt.Sprint("process ", p.pid, p.words) })
}

// shutDown stops all nodes, and records what they leave.
func (r *chaosRun) shutDown() {
	r.noteLeftovers(func(c *computer) []string {
		files, _ := filepath.Glob(filepath.Join(c.dir, "runner", "attempt", "*"))
		sockets, _ := filepath.Glob(filepath.Join(c.dir, "runner", "s", "x*"))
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
	files, _ := filepath.Glob(filepath.Join(c.dir, "audit", "audit*.jsonl"))
	for _, file := range files {
		text, err := os.ReadFile(file)
		c.check(err)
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
	r.ledger.mark(r.t)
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
	guards, _ := filepath.Glob(filepath.Join(c.dir, "runner", "guard", "*.log"))
	return append(guards, c.log)
}

// keepLogs copies all that helps to explain a run into a new folder, and returns its path.
func (r *chaosRun) keepLogs(seed uint64, h *chaostest.History) string {
	dir, err := os.MkdirTemp("", fmt.Sprintf("lanjobs-chaos-%d-", seed))
	if err != nil {
		r.t.Fatal(err)
	}
	var story strings.Builder
	r.ledger.mu.Lock()
	for _, e := range r.ledger.lines {
		fmt.Fprintf(&story, "%s %s %s/%d fence %d on %s: %s\n", e.at.Format("15:04:05.000"), e.event, e.job, e.shard, e.fence, e.node, e.note)
	}
	r.ledger.mu.Unlock()
	r.write(filepath.Join(dir, "tasks-and-faults.txt"), story.String())
	history, _ := json.Marshal(h) // it has only plain values
	r.write(filepath.Join(dir, "history.json"), string(history))
	for _, c := range r.computers {
		own := filepath.Join(dir, c.name)
		c.check(os.Mkdir(own, 0o700))
		for _, from := range append(c.logs(), filepath.Join(c.dir, "audit"), filepath.Join(c.dir, "runner", "log")) {
			r.command("cp", "-r", from, own) // a machine without power has no disk
		}
	}
	return dir
}
