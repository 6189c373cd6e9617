package observe

import (
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// Cluster is the state of the cluster that the leader exports when Prometheus scrapes it.
type Cluster struct {
	apitype.ClusterView
	Queues     []apitype.QueueView
	Schedules  []ScheduleState       // limited to MaxSchedules entries
	Unfinished map[task.JobState]int // number of unfinished jobs in each state
	Dead       map[string]int        // shards that failed permanently, by queue
	Alerts     []task.Alert          // open alerts only
	Channels   []*task.Channel       // limited to MaxChannels entries
}

// ScheduleState holds the metric values of one schedule. Nil values are not exported.
type ScheduleState struct {
	Name              string
	LastSuccess, Next *time.Time
	LastGood          *bool // whether the newest run that has ended succeeded
	Missed            uint64
}

// nodeStates lists the values of the label "state" of the metric lanjobs_nodes.
var nodeStates = []string{apitype.NodeReady, apitype.NodeSilent, apitype.NodeAsleep, apitype.NodeUnstable, apitype.NodeUnable, apitype.NodeDraining, task.NodeYielding}

func (c *Cluster) show(show show, t *term) {
	show("lanjobs_voters", "Number of machines that are Raft voters.", float64(c.Voters))
	show("lanjobs_failures_survivable", "How many voters may fail now without stopping the cluster.", float64(c.Survives))
	show("lanjobs_elections_total", "Leader elections started since the cluster was created.", float64(c.Term))
	for _, state := range []task.JobState{task.JobPending, task.JobRunning} {
		show("lanjobs_jobs", "Unfinished jobs.", float64(c.Unfinished[state]), "state", string(state))
	}
	c.showNodes(show, t)
	c.showQueues(show, t)
	c.showAlerts(show)
	for i := range c.Schedules {
		c.Schedules[i].show(show)
	}
}

func (c *Cluster) showNodes(show show, t *term) {
	states, shown := map[string]int{}, map[string]bool{}
	for i := range c.Nodes {
		n := &c.Nodes[i]
		states[n.State]++
		name := t.nodes.of(n.Name)
		if name == other || shown[name] { // two machines may have one name
			continue
		}
		shown[name] = true
		about := func(metric, help string, value float64) { show("lanjobs_node_"+metric, help, value, "node", name) }
		about("cpus", "CPUs of the machine.", float64(n.CPUs))
		about("slots", "How many tasks the machine runs at once.", float64(n.Slots))
		about("shards_active", "Tasks that are running on the machine.", float64(n.Running))
		if len(n.GPUs) > 0 {
			about("gpus", "GPUs that the machine offers. Machines without one are omitted.", float64(len(n.GPUs)))
			about("gpus_booked", "How much of the machine's GPUs running tasks have reserved; 1 is a whole GPU.", n.GPUsBooked())
		}
		if n.SeenSeconds != nil {
			about("heartbeat_age_seconds", "Time since the leader last heard from the machine.", *n.SeenSeconds)
		}
		if n.Since != nil && !n.Away() {
			about("session_start_timestamp_seconds", "When the machine last came online.", unix(*n.Since))
		}
		if l := n.Load; l != nil {
			about("cpus_busy", "CPUs that are busy, with lanjobs or something else.", l.CPU)
			about("memory_free_bytes", "Free memory of the machine.", float64(l.MemFreeMB)*(1<<20))
			about("disk_free_bytes", "Free space on the disk of the machine's data folder.", float64(l.DiskFreeMB)*(1<<20))
			about("on_battery", "1 if the machine runs on its battery.", oneIf(l.Battery))
		}
	}
	for _, state := range nodeStates {
		show("lanjobs_nodes", "Machines of the cluster by state.", float64(states[state]), "state", state)
	}
}

func (c *Cluster) showQueues(show show, t *term) {
	type sum struct {
		shards [4]int // shard counts for the states waiting, backoff, active and dead
		oldest float64
	}
	states := []string{"waiting", "backoff", "active", "dead"}
	sums := map[string]*sum{}
	for i := range c.Queues {
		q := &c.Queues[i]
		name := t.queues.of(q.Name)
		all := sums[name]
		if all == nil {
			all = &sum{}
			sums[name] = all
		}
		for state, n := range []int{q.Pending, q.Backoff, q.Active, c.Dead[q.Name]} {
			all.shards[state] += n
		}
		if q.OldestSeconds != nil {
			all.oldest = max(all.oldest, *q.OldestSeconds)
		}
		if q.PerMachine > 0 && name != other {
			show("lanjobs_queue_limit_per_machine", "How many tasks of the queue may run at once on one machine. Queues without that limit are omitted.", float64(q.PerMachine), "queue", name)
		}
		if q.Max > 0 && name != other {
			show("lanjobs_queue_limit", "How many tasks of the queue may run at once. Queues without a limit are omitted.", float64(q.Max), "queue", name)
		}
	}
	for name, all := range sums {
		show("lanjobs_queue_oldest_wait_seconds", "Age of the oldest job with a waiting task; 0 if nothing waits.", all.oldest, "queue", name)
		for i, state := range states {
			show("lanjobs_queue_shards", "Tasks of the queue by state: waiting (ready to run), backoff (waiting for a retry), active (assigned or running) or dead (failed permanently).", float64(all.shards[i]), "queue", name, "state", state)
		}
	}
}

func (c *Cluster) showAlerts(show show) {
	type kind struct{ rule, severity string }
	open := map[kind]int{}
	for i := range c.Alerts {
		open[kind{c.Alerts[i].Rule, string(c.Alerts[i].Severity)}]++
	}
	for k, n := range open {
		show("lanjobs_alerts", "Open lanjobs alerts by rule. Rules without open alerts are omitted.", float64(n), "rule", k.rule, "severity", k.severity)
	}
	for _, ch := range c.Channels {
		if ch.Last > 0 {
			show("lanjobs_channel_works", "1 if the service of the channel accepted the newest message, 0 if it did not.", oneIf(ch.Problem == ""), "channel", ch.Name)
		}
	}
}

func (s *ScheduleState) show(show show) {
	about := func(metric, help string, value float64) {
		show("lanjobs_schedule_"+metric, help, value, "schedule", strings.ToValidUTF8(s.Name, "?"))
	}
	if s.LastSuccess != nil {
		about("last_success_timestamp_seconds", "When the newest successful run of the schedule ended.", unix(*s.LastSuccess))
	}
	if s.Next != nil {
		about("next_timestamp_seconds", "When the schedule runs next.", unix(*s.Next))
	}
	if s.LastGood != nil {
		about("last_run_success", "1 if the newest finished run of the schedule succeeded, 0 if it did not.", oneIf(*s.LastGood))
	}
	about("missed_total", "Runs that did not start when they were due.", float64(s.Missed))
}

func unix(t time.Time) float64 { return float64(t.UnixMilli()) / 1000 }
