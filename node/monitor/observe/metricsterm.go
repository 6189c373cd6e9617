package observe

import (
	"cmp"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// term holds the cluster's metrics since the last leader election.
type term struct {
	registry      *prometheus.Registry
	nodes, queues names
	longest       maxima // of the series of renewal and delay

	commits, writes                                  prometheus.Observer
	renewal, delay, run                              *prometheus.HistogramVec
	grants, renewals, expirations, refusals, changes *prometheus.CounterVec
	submitted, finished, attempts, reassigned        *prometheus.CounterVec
}

func newTerm() *term {
	r := prometheus.NewRegistry()
	return &term{registry: r,
		nodes:   names{most: maxNodes, known: map[string]string{}},
		queues:  names{most: maxQueues, known: map[string]string{}},
		commits: histogram(r, "lanjobs_commit_duration_seconds", "Time from the proposal of a ledger entry until the leader has applied it.", syncBuckets).WithLabelValues(),
		writes:  histogram(r, "lanjobs_leader_disk_sync_duration_seconds", "Time that a write to the Raft log takes on the leader.", syncBuckets).WithLabelValues(),
		renewal: histogram(r, "lanjobs_lease_renewal_duration_seconds", "Time that renewals of leases take, as the machine measures it.",
			[]float64{.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30}, "node"),
		delay: histogram(r, "lanjobs_start_delay_seconds", "Time that a ready task waits until it is assigned to a machine.",
			[]float64{.001, .01, .1, .5, 1, 5, 15, 60, 300, 1800, 7200}, "queue"),
		run: histogram(r, "lanjobs_attempt_duration_seconds", "Time that successful attempts take.",
			[]float64{.05, .25, 1, 5, 15, 60, 300, 900, 3600, 14400, 86400}, "queue"),
		grants:      counter(r, "lanjobs_lease_grants_total", "Leases granted to the machine.", "node"),
		renewals:    counter(r, "lanjobs_lease_renewals_total", "Leases that the machine renewed.", "node"),
		expirations: counter(r, "lanjobs_lease_expirations_total", "Leases that ended because the machine did not renew them.", "node"),
		refusals:    counter(r, "lanjobs_lease_refusals_total", "Messages from the machine that were refused because their lease had ended.", "node"),
		changes:     counter(r, "lanjobs_node_state_changes_total", "How often the machine went away or came back.", "node"),
		submitted:   counter(r, "lanjobs_jobs_submitted_total", "Submitted jobs, runs of schedules included.", "queue"),
		finished:    counter(r, "lanjobs_jobs_finished_total", "Finished jobs by their final state.", "queue", "state"),
		attempts:    counter(r, "lanjobs_attempts_total", "Attempts that have ended, by queue and outcome.", "queue", "outcome"),
		reassigned:  counter(r, "lanjobs_reassignments_total", "Attempts that ended so that their task has to run again.", "reason")}
}

// begin creates the counters of each machine and queue with the value 0. Prometheus misses the first increase of a counter that starts
// higher.
func (t *term) begin(c *Cluster) {
	for i := range c.Nodes {
		for _, counter := range []*prometheus.CounterVec{t.grants, t.renewals, t.expirations, t.refusals, t.changes} {
			counter.WithLabelValues(t.nodes.of(c.Nodes[i].Name))
		}
	}
	for i := range c.Queues {
		name := t.queues.of(c.Queues[i].Name)
		t.submitted.WithLabelValues(name)
		for _, state := range []task.JobState{task.JobSucceeded, task.JobPartial, task.JobFailed, task.JobCancelled, task.JobExpired} {
			t.finished.WithLabelValues(name, string(state))
		}
		t.attempts.WithLabelValues(name, succeeded)
		for _, outcome := range outcomes {
			t.attempts.WithLabelValues(name, outcome)
		}
	}
	for _, reason := range reasons {
		t.reassigned.WithLabelValues(reason)
	}
}

func (t *term) count(e *task.Event) {
	node := func(c *prometheus.CounterVec, n int) {
		c.WithLabelValues(t.nodes.of(cmp.Or(e.NodeName, "unknown"))).Add(float64(n))
	}
	queue := func() string { return t.queues.of(cmp.Or(e.Queue, task.DefaultQueue)) }
	shards := shardsOf(e)
	switch e.Kind {
	case task.EventJobSubmit:
		t.submitted.WithLabelValues(queue()).Inc()
	case task.EventJobState:
		if task.JobState(e.To).Final() {
			t.finished.WithLabelValues(queue(), e.To).Inc()
		}
	case task.EventLeaseGrant:
		node(t.grants, shards)
		delay := t.delay.WithLabelValues(queue())
		t.longest.note(delay, e.Waited.Duration())
		observe(delay, e.Waited, shards)
	case task.EventLeaseConfirm, task.EventLeaseRenew:
		node(t.renewals, 1)
	case task.EventLeaseRefuse:
		node(t.refusals, 1)
	case task.EventNodeOffline, task.EventNodeOnline, task.EventNodeSleep:
		node(t.changes, 1)
	case task.EventLeaseExpire, task.EventLeaseRelease:
		if e.Kind == task.EventLeaseExpire {
			node(t.expirations, 1)
		}
		outcome := outcomeOf(e)
		t.attempts.WithLabelValues(queue(), outcome).Add(float64(shards))
		if outcome == succeeded {
			observe(t.run.WithLabelValues(queue()), e.Took, shards)
		}
		if reason := reasons[e.End]; reason != "" && e.To == task.ShardPending.String() {
			if e.Slept {
				reason = "slept"
			}
			t.reassigned.WithLabelValues(reason).Add(float64(shards))
		}
	}
}

// observe records a duration in a histogram once for each shard.
func observe(o prometheus.Observer, took task.Millis, shards int) {
	for range shards {
		o.Observe(took.Duration().Seconds())
	}
}

// shardsOf returns the number of shards that a lease event covers.
func shardsOf(e *task.Event) int { return int(max(e.LastFence, e.Fence)-e.Fence) + 1 }

const (
	succeeded = "succeeded"
	cancelled = "cancelled"
)

// outcomeOf returns the value of the metric label "outcome" for an attempt that has ended.
func outcomeOf(e *task.Event) string {
	if e.To == task.ShardSucceeded.String() {
		return succeeded
	}
	return cmp.Or(outcomes[e.End], other)
}

var outcomes = map[task.End]string{
	task.EndExited: "failed", task.EndSignal: "failed", task.EndStartFailed: "failed", task.EndTimeout: "timed_out", task.EndStalled: "stalled",
	task.EndOutOfMemory: "out_of_memory", task.EndCancelled: cancelled,
	task.EndLeaseLost: "lease_lost", task.EndLeaseExpired: "lease_lost", task.EndNotConfirmed: "lease_lost",
}

// reasons maps the ways in which an attempt can end to the metric label for why its shard is retried. It omits retries that a
// task requests.
var reasons = map[task.End]string{
	task.EndExited: "failed", task.EndSignal: "failed", task.EndStartFailed: "failed", task.EndTimeout: "failed", task.EndStalled: "failed", task.EndOutOfMemory: "failed",
	task.EndLeaseLost: "expired", task.EndLeaseExpired: "expired", task.EndNotConfirmed: "expired",
	task.EndNodeRestarted: "restarted", task.EndNodeCrashed: "restarted", task.EndGuardDied: "restarted", task.EndShutdown: "restarted",
	task.EndDrained: "drained", task.EndMoved: "moved",
}

// StartDelay returns how long shards of a queue waited for a machine, since the leader was elected.
func (m *Metrics) StartDelay(queue string) *apitype.Spread {
	t := m.term.Load()
	return t.spread(t.delay.WithLabelValues(t.queues.of(cmp.Or(queue, task.DefaultQueue))))
}

// Renewals returns how long a machine's lease renewals have taken since the leader was elected. It returns nil for a machine
// without a series of its own.
func (m *Metrics) Renewals(node string) *apitype.Spread {
	t := m.term.Load()
	series := t.nodes.of(node)
	if series == other && node != other {
		return nil
	}
	return t.spread(t.renewal.WithLabelValues(series))
}

// maxima has the largest value of each histogram, which its buckets do not tell.
type maxima struct {
	mu     sync.Mutex
	values map[prometheus.Observer]time.Duration
}

func (m *maxima) note(o prometheus.Observer, d time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.values == nil {
		m.values = map[prometheus.Observer]time.Duration{}
	}
	m.values[o] = max(m.values[o], d)
}

func (m *maxima) of(o prometheus.Observer) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.values[o]
}

// spread estimates the median and 99th percentile of a histogram by linear interpolation. Neither is above the largest value, however
// wide its bucket is. It returns nil if the histogram is empty.
func (t *term) spread(o prometheus.Observer) *apitype.Spread {
	var m dto.Metric
	if h, ok := o.(prometheus.Metric); !ok || h.Write(&m) != nil || m.Histogram.GetSampleCount() == 0 {
		return nil
	}
	quantile := func(q float64) float64 {
		rank := q * float64(m.Histogram.GetSampleCount())
		below := 0.0
		count := 0.0
		for _, b := range m.Histogram.Bucket {
			if upTo := float64(b.GetCumulativeCount()); upTo >= rank {
				return below + (b.GetUpperBound()-below)*(rank-count)/(upTo-count)
			} else {
				below, count = b.GetUpperBound(), upTo
			}
		}
		return below // the quantile lies above the highest bucket
	}
	longest := t.longest.of(o).Seconds()
	return &apitype.Spread{P50Seconds: min(quantile(.5), longest), P99Seconds: min(quantile(.99), longest)}
}
