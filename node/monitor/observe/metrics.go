package observe

import (
	"bytes"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/common/expfmt"

	"lanjobs/task"
)

// Metrics holds a node's Prometheus metrics (docs/guides/prometheus.md). Every node exports the metrics of its own machine. Only the leader exports
// those of the cluster, so that sums over machines count nothing twice.
//
// The methods that record values do nothing on a nil *Metrics.
type Metrics struct {
	machine  *prometheus.Registry
	writes   prometheus.Observer
	requests *prometheus.CounterVec
	term     atomic.Pointer[term]
}

// Machine is the current state of this machine, as exported to Prometheus.
type Machine struct {
	Version     string
	Level       int // the highest ledger format that this binary can apply
	Leads       bool
	Applied     uint64 // index of the last ledger entry that this machine has applied
	ClockOffset time.Duration
}

// syncBuckets are the histogram buckets, in seconds, for disk writes and commits.
var syncBuckets = []float64{.001, .0025, .005, .01, .025, .05, .1, .25, 1, 2.5}

// NewMetrics returns a node's Prometheus metrics. Each scrape calls the function now to get the machine's current state.
func NewMetrics(now func() Machine) *Metrics {
	r := prometheus.NewRegistry()
	m := &Metrics{machine: r,
		writes:   histogram(r, "lanjobs_disk_sync_duration_seconds", "Time to write and sync an entry of the Raft log.", syncBuckets).WithLabelValues(),
		requests: counter(r, "lanjobs_api_requests_total", "Answered API requests.", "class", "code")}
	r.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), gauges(func(show show) {
		s := now()
		show("lanjobs_build_info", "The version of lanjobs, and the newest format of the cluster's state (level) that it supports.", 1, "version", s.Version, "level", strconv.Itoa(s.Level))
		show("lanjobs_is_leader", "1 if this machine leads the cluster.", oneIf(s.Leads))
		show("lanjobs_applied_index", "Index of the last ledger entry that this machine has applied.", float64(s.Applied))
		show("lanjobs_clock_offset_seconds", "How far this machine's clock is ahead of most clocks in the cluster.", s.ClockOffset.Seconds())
	}))
	m.term.Store(newTerm())
	return m
}

// Committed counts a ledger entry that this leader has committed.
func (m *Metrics) Committed(took time.Duration) {
	if m != nil {
		m.term.Load().commits.Observe(took.Seconds())
	}
}

// Wrote records the duration of a write to Raft's log.
func (m *Metrics) Wrote(took time.Duration) {
	if m != nil {
		m.writes.Observe(took.Seconds())
		m.term.Load().writes.Observe(took.Seconds())
	}
}

// Renewed records the duration of a lease renewal, as measured by the worker.
func (m *Metrics) Renewed(node string, took time.Duration) {
	if m != nil {
		t := m.term.Load()
		renewal := t.renewal.WithLabelValues(t.nodes.of(node))
		t.longest.note(renewal, took)
		renewal.Observe(took.Seconds())
	}
}

// Answered counts a completed API request. class is read, write or stream.
func (m *Metrics) Answered(class string, status int) {
	if m != nil {
		m.requests.WithLabelValues(class, strconv.Itoa(status/100)+"xx").Inc()
	}
}

// Count updates the cluster's metrics for a ledger event. They are reset at each election. If a new leader exported older counts,
// Prometheus would see a sudden burst of work.
func (m *Metrics) Count(e *task.Event) {
	if m == nil {
		return
	}
	if e.Kind == task.EventLeaderElected {
		m.term.Store(newTerm())
	}
	m.term.Load().count(e)
}

// MachineText returns the metrics of this machine in the text format of Prometheus.
func (m *Metrics) MachineText() ([]byte, error) { return text(m.machine) }

// ClusterText returns the metrics of the cluster in the text format of Prometheus.
func (m *Metrics) ClusterText(s *Cluster) ([]byte, error) {
	t, now := m.term.Load(), prometheus.NewRegistry()
	now.MustRegister(gauges(func(show show) { s.show(show, t) }))
	t.begin(s)
	return text(t.registry, now)
}

func text(from ...prometheus.Gatherer) ([]byte, error) {
	families, err := prometheus.Gatherers(from).Gather()
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	for _, f := range families {
		if _, err := expfmt.MetricFamilyToText(&out, f); err != nil {
			return nil, err
		}
	}
	return out.Bytes(), nil
}

// show exports one metric value. labels holds pairs of label name and value. A metric whose name ends in _total is a counter.
type show func(name, help string, value float64, labels ...string)

// gauges is a Prometheus collector that computes its values at each scrape.
type gauges func(show)

// Describe implements prometheus.Collector. It sends no descriptors, because the set of metrics changes with the cluster.
func (gauges) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (g gauges) Collect(to chan<- prometheus.Metric) {
	g(func(name, help string, value float64, labels ...string) {
		var names, values []string
		for i := 0; i < len(labels); i += 2 {
			names, values = append(names, labels[i]), append(values, labels[i+1])
		}
		kind := prometheus.GaugeValue
		if strings.HasSuffix(name, "_total") {
			kind = prometheus.CounterValue
		}
		to <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, names, nil), kind, value, values...)
	})
}

func counter(r *prometheus.Registry, name, help string, labels ...string) *prometheus.CounterVec {
	return promauto.With(r).NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, labels)
}

func histogram(r *prometheus.Registry, name, help string, buckets []float64, labels ...string) *prometheus.HistogramVec {
	return promauto.With(r).NewHistogramVec(prometheus.HistogramOpts{Name: name, Help: help, Buckets: buckets}, labels)
}

func oneIf(yes bool) float64 {
	if yes {
		return 1
	}
	return 0
}

// Limits on how many machines, queues, schedules and channels get their own Prometheus series. They keep the total below 1100 series.
const (
	maxNodes     = 10
	maxQueues    = 6
	MaxSchedules = 50
	MaxChannels  = 10
)

// other is the label value shared by all names that exceed a metric label's limit of distinct values.
const other = "other"

// names limits the distinct values of one metric label. Values beyond the limit are replaced by "other".
type names struct {
	most  int
	mu    sync.Mutex
	known map[string]string
}

func (n *names) of(name string) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch own, known := n.known[name]; {
	case known:
		return own
	case len(n.known) >= n.most:
		return other
	}
	n.known[name] = strings.ToValidUTF8(name, "?")
	return n.known[name]
}
