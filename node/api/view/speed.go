package view

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// rawSpeed returns the speed of a machine in the unit of speed.Book.
func (v *View) rawSpeed(n *fsm.Node) (oneTask, allSlots float64) {
	return v.Speeds.Speed(n.Info.ID, 1, v.Uptime), v.Speeds.Speed(n.Info.ID, n.Info.Slots, v.Uptime)
}

// speedOf returns the speed of a member relative to the fastest, or nil if it is not known.
func (v *View) speedOf(n *fsm.Node) *apitype.SpeedView {
	one, all := v.rawSpeed(n)
	if all == 0 || n.Gone != "" {
		return nil
	}
	if v.fastest.OneTask == 0 {
		for _, m := range v.Nodes.Members() {
			one, all := v.rawSpeed(m)
			v.fastest = apitype.SpeedView{OneTask: max(v.fastest.OneTask, one), AllSlots: max(v.fastest.AllSlots, all)}
		}
	}
	return &apitype.SpeedView{OneTask: one / v.fastest.OneTask, AllSlots: all / v.fastest.AllSlots}
}

// scoreOf returns the scores of a probe, or nil if it has none.
func scoreOf(p task.Probe) *apitype.CPUScoreView {
	if p.Score == 0 {
		return nil
	}
	return &apitype.CPUScoreView{OneThread: p.Score, AllThreads: p.TotalScore}
}

// linksOf returns the known rates between a machine and the other members.
func (v *View) linksOf(id task.NodeID) (links []apitype.LinkView) {
	for _, m := range v.Nodes.Members() {
		if rate := v.Speeds.Rate(id, m.Info.ID, v.UptimeNow()); rate > 0 {
			links = append(links, apitype.LinkView{Peer: m.Name(), BytesPerSecond: rate})
		}
	}
	return links
}

// sharesOf returns what each machine has done of a job, the largest share first.
func (v *View) sharesOf(j *fsm.Job, succeeded int) (out []apitype.ShareView) {
	successes := 0 // more than succeeded, if a retry has discarded some
	for i := range j.Stages {
		for _, s := range j.Stages[i].Shares {
			at := slices.IndexFunc(out, func(x apitype.ShareView) bool { return x.Node == s.Node })
			if at < 0 {
				at = len(out)
				out = append(out, apitype.ShareView{Node: s.Node, NodeName: v.Nodes.NameOf(s.Node)})
			}
			x := &out[at]
			x.Done += s.Succeeded
			successes += s.Succeeded
			x.RunSeconds += s.Run.Seconds()
			x.CPUSeconds += s.CPU.Seconds()
			x.TransferSeconds += s.Transfer.Seconds()
			x.PeakMB = max(x.PeakMB, s.PeakMB)
		}
	}
	for i := range out {
		out[i].Share = float64(out[i].Done) / float64(max(succeeded, successes, 1))
	}
	slices.SortFunc(out, func(a, b apitype.ShareView) int { return cmp.Or(b.Done-a.Done, cmp.Compare(a.NodeName, b.NodeName)) })
	return out
}

// leastCompared is the run time below which a comparison would show only overhead.
const leastCompared = 5 * task.Second

// speedupOf compares a job with the best single machine. It returns nil if there is no data for that, or the comparison is not sound.
func (v *View) speedupOf(j *fsm.Job) *apitype.SpeedupView {
	took := j.EndedUptime - j.StartedUptime
	if j.State != task.JobSucceeded || took < leastCompared {
		return nil
	}
	best, alone := v.Why().Left().Alone(j)
	if best == "" || !v.isComparable(j, best, alone) {
		return nil
	}
	return &apitype.SpeedupView{NodeName: v.Nodes.NameOf(best), AloneSeconds: alone, Factor: alone / took.Seconds()}
}

// leastWait is the delay from which a job counts as having waited.
const leastWait = 2 * task.Second

// isComparable reports whether a finished job may be compared with the estimate for one machine alone. Time that the job has lost to a
// wait, an interruption or an outage would be blamed on sharing the work, and the estimate for a machine that did none of it is a guess.
func (v *View) isComparable(j *fsm.Job, machine task.NodeID, aloneSeconds float64) bool {
	var busy task.Millis
	hasTakenPart := false
	for i := range j.Stages {
		st := &j.Stages[i]
		hasTakenPart = hasTakenPart || st.ShareOf(machine).Succeeded > 0
		for k := range st.Len() {
			sh := st.At(k)
			if sh.Tries == 0 {
				continue
			}
			held := sh.Ended.Sub(sh.Granted)
			if sh.Tries > 1 || held.Seconds() > aloneSeconds {
				return false
			}
			busy += held
		}
	}
	took := j.EndedUptime - j.StartedUptime
	beforeStart, idle, leaderless := j.StartedUptime-j.SubmittedUptime, took-busy, task.Millis(j.Ended-j.Started)-took
	return hasTakenPart && max(beforeStart, idle, leaderless, v.FrozenTime(j)) < leastWait
}
