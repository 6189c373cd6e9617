package observe

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
)

func newMetrics() *Metrics {
	return NewMetrics(func() Machine { return Machine{Version: "1.4.0", Level: 1} })
}

// everything returns the metrics of a cluster in which every possible series exists.
func everything(t *testing.T, n int) string {
	t.Helper()
	m, now, good := newMetrics(), time.Unix(1_700_000_000, 0), true
	c := &Cluster{}
	for i := range 30 { // one alert for each rule
		c.Alerts = append(c.Alerts, task.Alert{Rule: fmt.Sprint(i), Severity: task.SeverityLow})
	}
	for i := range n {
		name, seconds := fmt.Sprintf("n%d", i), 1.0
		c.Nodes = append(c.Nodes, apitype.NodeView{GPUs: make([]apitype.GPUView, 2), Name: name, Since: &now, SeenSeconds: &seconds, Load: &task.Load{}})
		c.Queues = append(c.Queues, apitype.QueueView{Name: name, Max: 2, PerMachine: 1})
		if i < MaxChannels {
			c.Channels = append(c.Channels, &task.Channel{Name: name, Last: 1})
		}
		if i < MaxSchedules {
			c.Schedules = append(c.Schedules, ScheduleState{Name: name, LastSuccess: &now, Next: &now, LastGood: &good})
		}
		m.Renewed(name, time.Second)
		for _, kind := range task.EventKinds {
			if kind != task.EventLeaderElected {
				m.Count(&task.Event{Kind: kind, NodeName: name, Queue: name, To: "succeeded"})
			}
		}
		for _, to := range []task.JobState{task.JobPartial, task.JobFailed, task.JobCancelled, task.JobExpired} {
			m.Count(&task.Event{Kind: task.EventJobState, Queue: name, To: string(to)})
		}
		for end := range reasons {
			m.Count(&task.Event{Kind: task.EventLeaseRelease, NodeName: name, Queue: name, End: end, To: "pending"})
		}
		m.Count(&task.Event{Kind: task.EventLeaseRelease, Queue: name, End: task.EndCancelled, To: "cancelled"})
	}
	for _, class := range []string{"read", "write", "stream"} {
		for _, status := range []int{200, 400, 500} {
			m.Answered(class, status)
		}
	}
	own, err := m.MachineText()
	if err != nil {
		t.Fatal(err)
	}
	cluster, err := m.ClusterText(c)
	if err != nil {
		t.Fatal(err)
	}
	return string(own) + string(cluster)
}

// series returns the names of all series in a text.
func series(text string) []string {
	return regexp.MustCompile(`(?m)^[a-z]\w*`).FindAllString(text, -1)
}

func TestSeriesHaveABound(t *testing.T) {
	if n := len(series(everything(t, 2000))); n >= 1100 {
		t.Errorf("%d series", n)
	}
}

var update = flag.Bool("update", false, "write the golden files anew")

// People name metrics in their own dashboards and alerts, so a name that has gone must be noticed.
func TestNamesOfMetrics(t *testing.T) {
	const file = "testdata/metrics.txt"
	have := strings.Join(regexp.MustCompile(`(?m)^# TYPE lanjobs_.*`).FindAllString(everything(t, 1), -1), "\n") + "\n"
	if *update {
		if err := os.WriteFile(file, []byte(have), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(file); err != nil || string(want) != have {
		t.Errorf("%s differs (go test -update writes it anew): %v\n%s", file, err, have)
	}
}

func TestPromtoolAcceptsTheMetrics(t *testing.T) {
	tier.Medium(t)
	check := promtool(t, "check", "metrics")
	check.Stdin = strings.NewReader(everything(t, 2))
	if out, err := check.CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("%v: %s", err, out)
	}
}

func TestCountersResetAtEachElection(t *testing.T) {
	m := newMetrics()
	m.Count(&task.Event{Kind: task.EventJobSubmit})
	submitted := func() bool {
		text, err := m.ClusterText(&Cluster{})
		return err != nil || strings.Contains(string(text), `lanjobs_jobs_submitted_total{queue="default"} 1`)
	}
	if !submitted() {
		t.Error("the job is not counted")
	}
	if m.Count(&task.Event{Kind: task.EventLeaderElected}); submitted() {
		t.Error("the next leader counts it too")
	}
}

func TestAttemptOutcomeMetrics(t *testing.T) {
	for _, test := range []struct {
		event task.Event
		want  string
	}{
		{task.Event{End: task.EndExited, To: "succeeded", Took: 2000}, `attempts_total{queue="default",outcome="succeeded"} 3, attempt_duration_seconds_sum{queue="default"} 6`},
		{task.Event{End: task.EndTimeout, To: "pending"}, `attempts_total{queue="default",outcome="timed_out"} 3, reassignments_total{reason="failed"} 3`},
		{task.Event{End: task.EndTimeout, To: "failed"}, `attempts_total{queue="default",outcome="timed_out"} 3`},
		{task.Event{End: task.EndNodeCrashed, To: "pending"}, `attempts_total{queue="default",outcome="other"} 3, reassignments_total{reason="restarted"} 3`},
		{task.Event{End: task.EndDrained, To: "pending", Slept: true}, `attempts_total{queue="default",outcome="other"} 3, reassignments_total{reason="slept"} 3`},
		{task.Event{End: task.EndDrained, To: "pending", Reason: "any words"}, `attempts_total{queue="default",outcome="other"} 3, reassignments_total{reason="drained"} 3`},
		{task.Event{End: task.EndUnmet, To: "pending"}, `attempts_total{queue="default",outcome="other"} 3`},
	} {
		m := newMetrics()
		test.event.Kind, test.event.Fence, test.event.LastFence = task.EventLeaseRelease, 5, 7 // the event covers three shards
		m.Count(&test.event)
		text, err := m.ClusterText(&Cluster{})
		if err != nil {
			t.Fatal(err)
		}
		got := regexp.MustCompile(`(?m)^lanjobs_(attempts_total|reassignments_total|attempt_duration_seconds_sum).* [1-9]$`).FindAllString(string(text), -1)
		want := strings.Split(test.want, ", ")
		for i := range got {
			got[i] = strings.ReplaceAll(strings.TrimPrefix(got[i], "lanjobs_"), `outcome="`+outcomeOf(&test.event)+`",queue="default"`, `queue="default",outcome="`+outcomeOf(&test.event)+`"`)
		}
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Errorf("%s to %s gives %q, want %q", test.event.End, test.event.To, got, want)
		}
	}
}

func TestHistogramQuantiles(t *testing.T) {
	m := newMetrics()
	if got := m.Renewals("nas"); got != nil {
		t.Errorf("without a renewal the spread is %+v", got)
	}
	for range 98 {
		m.Renewed("nas", 20*time.Millisecond)
	}
	m.Renewed("nas", 40*time.Second)
	m.Renewed("nas", 40*time.Second)
	if got := m.Renewals("nas"); got.P50Seconds < .01 || got.P50Seconds > .025 || got.P99Seconds != 30 {
		t.Errorf("the spread is %+v", got)
	}
}

func TestMachinesWithoutASeriesShowNoRenewalsOfOthers(t *testing.T) {
	m := newMetrics()
	for _, name := range "abcdefghijk" {
		m.Renewed(string(name), time.Second)
	}
	if own, shared := m.Renewals("j"), m.Renewals("l"); own == nil || shared != nil {
		t.Errorf("the tenth machine has %+v, and the twelfth %+v", own, shared)
	}
}

func TestNoQuantileIsAboveTheLongestWait(t *testing.T) {
	m := newMetrics()
	for _, longest := range []task.Millis{77 * task.Second, 61 * task.Second} {
		m.Count(&task.Event{Kind: task.EventLeaderElected})
		m.Count(&task.Event{Kind: task.EventLeaseGrant, Fence: 1, LastFence: 9, Waited: longest})
		if got := m.StartDelay(""); got.P50Seconds != longest.Seconds() || got.P99Seconds != longest.Seconds() {
			t.Errorf("the spread is %+v, want %v s for both", got, longest.Seconds())
		}
	}
}
