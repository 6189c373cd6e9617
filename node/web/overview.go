package web

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
	"lanjobs/task/text/wording"
)

// overviewData is the data of the overview page: problems, recent jobs, and the next scheduled runs.
type overviewData struct {
	Notices   []string           // warnings about the cluster and this machine
	Drained   []apitype.NodeView // set if no machine takes work
	Alerts    []task.Alert
	Running   []*jobRow
	Ended     []*jobRow
	Schedules []apitype.ScheduleView
	Machines  roster.Summary
	Work      map[task.NodeID][]apitype.LeaseView // some of what each machine runs

	Summary     string    // follows the headline
	Trouble     *headline // replaces the word "healthy"
	AllAlerts   int
	IsFragile   bool // there are several machines, and the loss of one can stop them all
	IsAllWell   bool
	Known       int // the open alerts that somebody has acknowledged
	MoreRunning bool
}

// headline is the first line of the overview and of the page Cluster.
type headline struct {
	Class task.Severity
	Text  string
}

// troubleOf returns the headline of a cluster whose machines are healthy while something else is wrong, and otherwise nil. It counts the
// same problems as "lanjobs status".
func troubleOf(status *apitype.ClusterView) *headline {
	alerts, known := status.Alerts, status.KnownAlerts
	has := func(s task.Severity) bool {
		return slices.ContainsFunc(alerts, func(a task.Alert) bool { return a.Severity == s })
	}
	problems := wording.Count(len(alerts)+len(status.Notices), "problem")
	isCurrent := func(notice string) bool { return notice != status.OutageNotice }
	switch {
	case status.Health != apitype.Healthy:
		return nil
	case has(task.SeverityHigh) || slices.ContainsFunc(status.Notices, isCurrent):
		return &headline{task.SeverityHigh, problems}
	case len(alerts)+len(status.Notices) > 0:
		return &headline{task.SeverityLow, problems}
	case known > 0:
		return &headline{task.SeverityLow, wording.Count(known, "known problem")}
	}
	return nil
}

// summaryOf says how many machines can work, and which loss the cluster survives. The page Cluster has the same in terms of voters.
func summaryOf(status *apitype.ClusterView) string {
	ready := inState(status.Nodes, apitype.NodeReady)
	survives := min(status.Survives, len(ready)-1) // work needs a majority of the voters, and a machine to run on
	machines := wording.Count(len(status.Nodes), "machine")
	if len(ready) < len(status.Nodes) {
		machines = fmt.Sprintf("%d of %s ready", len(ready), machines)
	}
	switch {
	case status.Health == apitype.NoLeader:
		return "New jobs cannot start."
	case len(ready) == 0:
		return machines + ". No machine takes work."
	case len(status.Nodes) == 1:
		return machines + "."
	case survives == 1:
		return machines + ". Work goes on if one fails."
	case survives > 1:
		return fmt.Sprintf("%s. Work goes on if %d fail.", machines, survives)
	case status.Voters == 1:
		return machines + ". " + status.LeaderName + " must stay on."
	}
	return machines + ". Work may stop if a machine fails now."
}

func inState(machines []apitype.NodeView, state string) []apitype.NodeView {
	return slices.DeleteFunc(slices.Clone(machines), func(n apitype.NodeView) bool { return n.State != state })
}

// overviewRows limits the length of the lists on the overview page.
const overviewRows = 5

// cardShards is how many of its running shards the card of a machine names.
const cardShards = 3

func overview(v *visit) any {
	known, alerts := partition(v.get(apitype.ListAlerts.Set("state", "open")).Items, func(a task.Alert) bool { return a.AckedBy != "" })
	v.loadRetryable(alerts)
	v.Silences = v.get(apitype.ListSilences).Items
	next, inactive := partition(v.get(apitype.ListSchedules).Items, func(s apitype.ScheduleView) bool { return s.State == "active" })
	next, followers := partition(next, func(s apitype.ScheduleView) bool { return len(s.Next) > 0 })
	slices.SortFunc(next, func(a, b apitype.ScheduleView) int { return a.Next[0].Due.Compare(b.Next[0].Due) })
	jobs, isFolded := v.try(apitype.ListFolds.Set("order", "ended").Set("limit", strconv.Itoa(overviewRows)))
	if !isFolded { // the leader is older
		jobs.Items = v.Status.Jobs
	}
	ended, running := partition(jobs.Items, func(j apitype.JobView) bool { return j.State.Final() })
	shortenAbsences(running)
	v.loadHistory()
	machines := roster.Sum(v.Status.Nodes)
	rows := jobRows(ended, v.repairs(ended))
	addOmitted(rows, jobs.Folds)
	lines := first(foldRuns(rows, ""), overviewRows)
	linkFolds(lines, nil)
	ready := len(inState(v.Status.Nodes, apitype.NodeReady))
	var drained []apitype.NodeView
	if ready == 0 {
		drained = first(inState(v.Status.Nodes, apitype.NodeDraining), overviewRows)
	}
	isFragile := len(v.Status.Nodes) > 1 && v.Status.Survives == 0
	hasFailedTasks := slices.ContainsFunc(running, func(j apitype.JobView) bool { return j.Shards.Failed > 0 })
	return overviewData{
		Drained: drained, IsFragile: isFragile, IsAllWell: ready == len(v.Status.Nodes) && !isFragile && !hasFailedTasks,
		Summary: summaryOf(v.Status), Machines: machines, Work: workOfMachines(v, machines.Single),
		Notices: v.Status.Notices, Schedules: first(slices.Concat(next, followers, inactive), overviewRows), Ended: lines,
		Alerts: first(alerts, overviewRows), AllAlerts: len(alerts), Known: len(known), Trouble: troubleOf(v.Status),
		Running: jobRows(someUnfinished(running, 2*overviewRows), nil), MoreRunning: len(running) > 2*overviewRows,
	}
}

// shortenAbsences makes the notes of jobs only name their silent machines. The notices above them say the rest.
func shortenAbsences(jobs []apitype.JobView) {
	for i := range jobs {
		for _, a := range jobs[i].Absent {
			jobs[i].Note = strings.Replace(jobs[i].Note, a.Text, "held up on "+a.NodeName, 1)
		}
	}
}

// someUnfinished returns up to n jobs, the running ones first. No name gets a second row before each has its first.
func someUnfinished(jobs []apitype.JobView, n int) []apitype.JobView {
	runningFirst := func(a, b apitype.JobView) int { return cmp.Compare(b.State, a.State) }
	slices.SortStableFunc(jobs, runningFirst)
	counts := map[string]int{}
	turns := map[task.JobID]int{}
	for _, j := range jobs {
		turns[j.ID] = counts[j.Name]
		counts[j.Name]++
	}
	slices.SortStableFunc(jobs, func(a, b apitype.JobView) int { return turns[a.ID] - turns[b.ID] })
	jobs = first(jobs, n)
	slices.SortStableFunc(jobs, runningFirst)
	return jobs
}

func workOfMachines(v *visit, machines []apitype.NodeView) map[task.NodeID][]apitype.LeaseView {
	work := map[task.NodeID][]apitype.LeaseView{}
	busy, _ := partition(machines, func(n apitype.NodeView) bool { return n.Running > 0 && !n.Away() })
	for _, n := range busy {
		work[n.ID] = first(v.get(apitype.ListLeases.At(n.ID)).Items, cardShards)
	}
	return work
}

// partition splits a list into the items that pass a test and those that do not.
func partition[T any](list []T, test func(T) bool) (yes, no []T) {
	return slices.DeleteFunc(slices.Clone(list), func(item T) bool { return !test(item) }), slices.DeleteFunc(slices.Clone(list), test)
}

func queues(v *visit) any {
	v.loadHistory()
	return v.get(apitype.ListQueues).Items
}
