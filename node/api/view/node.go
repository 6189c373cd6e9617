package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/failing"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
)

// NodeView describes a machine for the API.
func (v *View) NodeView(n *fsm.Node) apitype.NodeView {
	id := n.Info.ID
	info := n.Labelled()
	m := v.members[id]
	out := apitype.NodeView{ID: id, Name: n.Name(), Role: string(v.role(n)), State: v.nodeState(n), Since: WallTime(n.Since), OS: n.Info.OS, Arch: n.Info.Arch,
		CPUs: n.Info.CPUs, Slots: n.Info.Slots, Version: n.Info.Version, Limits: n.Info.Limits, Labels: slices.Clone(info.Labels), Running: v.State.AttemptsRunningOn(n),
		Addresses: slices.Clone(m.Addresses), Refusal: m.Refusal, Laptop: n.Laptop(), MACs: slices.Clone(n.Info.MACs)}
	out.VPN = m.VPN
	out.Connects = v.connectedBy(id)
	if seen, ok := v.seen(id); ok {
		out.SeenSeconds = new(seen.Ago.Seconds())
		out.Load = &seen.Load
		out.CPUScore = scoreOf(seen.Load.Probe)
		out.Renewals = v.metrics.Renewals(n.Name())
	} else if m.Away > 0 && n.Gone == "" {
		out.SeenSeconds = new(max(m.Away, v.unheard()[id], v.voters.awayFor(id)).Seconds())
	}
	if ago, absent := v.unheard()[id]; absent {
		out.Absence = v.Why().AbsenceOf(n)
		if n.Online { // the ledger still has the time at which the machine came online
			out.Since = new(v.now.Add(-ago).Truncate(time.Millisecond))
		}
	}
	switch n.Care.Seat {
	case fsm.NodePromote:
		out.Seat = "promoted"
	case fsm.NodeDemote:
		out.Seat = "demoted"
	}
	out.OnlyVoter = v.Cluster.OnlyVoter == id
	if !out.OnlyVoter {
		out.OnlyVoterName = v.Nodes.NameOf(v.Cluster.OnlyVoter)
	}
	out.Frozen = v.frozen(n)
	out.Stopped = v.stopped(n)
	out.Note, out.Sleep = v.nodeNote(n)
	if m.Behind > 0 && m.Role != RoleWorker && !v.away(n) {
		out.BehindEntries = m.Behind
	}
	if out.BehindEntries > 0 && !out.Frozen {
		out.Note = strings.TrimSuffix("not up to date: lacks "+entriesBehind(m)+"; "+out.Note, "; ")
	}
	out.Rules, out.GPUs = RulesOf(&n.Info), v.gpuViews(n)
	out.Yield = v.yieldView(n)
	out.Speed, out.Links = v.speedOf(n), v.linksOf(id)
	v.noteIncoming(&out, n)
	v.noteWake(&out, n)
	v.noteUpgrade(&out, n)
	return out
}

// RulesOf returns the restrictions that a machine's owner has set, such as refused queues. The machine sends them when it registers.
func RulesOf(i *task.NodeInfo) apitype.RulesView {
	r := apitype.RulesView{RefuseQueues: append([]string{}, i.Refuses...), RunAs: i.RunAs, AllowUsers: []string{}, NoGPUs: i.GPUsOff,
		Inhibit: cmp.Or(i.Inhibit, task.DefaultInhibit), ReservePercent: max(cmp.Or(i.Reserve, task.DefaultReserve), 0)}
	for _, l := range i.Labels {
		if user, is := strings.CutPrefix(l.Name, task.UserLabel); is && l.Value == "true" && user != i.RunAs {
			r.AllowUsers = append(r.AllowUsers, user)
		}
	}
	return r
}

// role returns the role of a machine in Raft. While no leader is known, it shows the previous leader as a voter.
func (v *View) role(n *fsm.Node) Role {
	m, known := v.members[n.Info.ID]
	switch {
	case n.Info.ID == v.leader && n.Gone == "":
		return RoleLeader
	case !known || n.Gone != "":
		return RoleWorker
	case m.Role == RoleLeader:
		return RoleVoter
	}
	return m.Role
}

func (v *View) nodeState(n *fsm.Node) string {
	switch {
	case n.Gone != "":
		return apitype.NodeLeft
	case v.asleep(n):
		return apitype.NodeAsleep
	case v.away(n):
		return apitype.NodeSilent
	case v.diskOf(n.Info.ID) != "":
		return apitype.NodeUnable
	case n.Care.Unstable:
		return apitype.NodeUnstable
	case n.Draining:
		return apitype.NodeDraining
	case n.Yields():
		return task.NodeYielding
	}
	return apitype.NodeReady
}

// nodeNote returns the most important thing to know about a machine, and what that says about sleep.
func (v *View) nodeNote(n *fsm.Node) (string, *apitype.SleepView) {
	held := len(v.Leases.Of(n.Info.ID))
	switch {
	case n.Gone == fsm.NodeRemove:
		return "was removed", nil
	case n.Gone != "":
		return "has left", nil
	case n.Incarnation == 0:
		return "was admitted, but has not started yet", nil
	case v.frozen(n):
		return frozenNote(n), nil
	case v.away(n):
		return v.awayNote(n)
	case v.diskOf(n.Info.ID) != "":
		d := v.diskOf(n.Info.ID)
		return "its disk " + d.String() + ": " + d.Fix(), nil
	case n.Care.Unstable && n.Draining:
		return fmt.Sprintf("crashed %d times in a row; draining, %s", n.CrashesInARow(), v.drainNote(n, held)), nil
	case n.Care.Unstable:
		wait := duration.Long(n.Care.CrashWait().Seconds())
		return fmt.Sprintf("crashed %d times in a row; gets work again after %s without a crash, or now with: %s",
			n.CrashesInARow(), wait, paste.Command("lanjobs node clear %s", n.Name())), nil
	case n.Draining:
		return v.drainNote(n, held), nil
	case n.Yields():
		return v.yieldNote(n), nil
	case n.Yield.Problem != "":
		return "cannot see its programs and load: " + n.Yield.Problem, nil
	case n.WokeUp() && v.Ago(n.Since) < sleptShown:
		return n.Reason, &apitype.SleepView{Kind: apitype.SleepEnded}
	}
	if f := v.failing[n.Info.ID]; f.Flagged() {
		return f.String(), nil
	}
	return "", nil
}

// diskOf returns the trouble that a machine reports with its disk, or "" if there is none or it is unknown.
func (v *View) diskOf(id task.NodeID) task.DiskTrouble {
	seen, _ := v.seen(id)
	return seen.Load.Disk
}

// drainNote describes the progress of draining a machine.
func (v *View) drainNote(n *fsm.Node, held int) string {
	votes := slices.Contains(v.voters.ids, n.Info.ID)
	switch {
	case held > 0 && n.DrainUntil > v.Clock:
		return "stops its tasks in " + duration.Long(n.DrainUntil.Sub(v.Clock).Seconds())
	case held > 0:
		return "stops its tasks"
	case v.Cluster.OnlyVoter == n.Info.ID:
		return "runs nothing, but the cluster waits while it is off"
	case votes && v.voters.voters == 1:
		return "runs nothing, but it is the only voter"
	case votes:
		return fmt.Sprintf("runs nothing, but it votes: %d of the %d voters must stay on", v.voters.needed(), v.voters.voters)
	}
	return "runs nothing: you can switch it off"
}

// sleptShown is how long a machine's note mentions its last sleep.
const sleptShown = 24 * time.Hour

// asleep reports whether a machine announced its sleep and has not answered since.
func (v *View) asleep(n *fsm.Node) bool {
	return n.Asleep() && v.Silent(n)
}

// awayNote returns the note about a machine that does not answer.
func (v *View) awayNote(n *fsm.Node) (string, *apitype.SleepView) {
	var parts []string
	seen, _ := v.seen(n.Info.ID)
	if seen.Refusal != "" {
		parts = append(parts, seen.Refusal)
	}
	if n.Care.Unstable {
		parts = append(parts, fmt.Sprintf("crashed %d times in a row", n.CrashesInARow()))
	}
	if n.Draining {
		parts = append(parts, apitype.NodeDraining)
	}
	beforeLeases := len(parts)
	if fates := v.Why().Fates(n); fates != "" {
		parts = append(parts, fates)
	}
	other := strings.Join(parts, ", ")
	if !n.Laptop() || v.asleep(n) || v.stopped(n) || seen.Refusal != "" {
		return other, nil
	}
	return strings.Join(slices.Insert(parts, beforeLeases, "asleep?"), ", "), &apitype.SleepView{Kind: apitype.SleepSuspected, OtherNote: other}
}

// failuresEvery is how long the list of failing machines is cached. Computing it reads many shards, and it changes slowly.
const failuresEvery = 10 * time.Second

// failures caches which machines fail tasks that succeed on others.
type failures struct {
	mu    sync.Mutex                    // must not be locked within Ledger.Read, which could deadlock
	known map[task.NodeID]failing.Count // the cached result, or nil; the map is replaced and never modified
	index uint64                        // the ledger index at which the cached result was computed
	at    time.Duration                 // when the cached result was computed, by Clock.Awake
}

// recent returns the failing machines from the cache, and recomputes them if the cache is too old.
func (f *failures) recent(ledger Ledger, now time.Duration) map[task.NodeID]failing.Count {
	f.mu.Lock()
	defer f.mu.Unlock()
	var index uint64
	ledger.Read(func(s *fsm.State) { index = s.Index })
	if f.known != nil && (f.index == index || now-f.at < failuresEvery) {
		return f.known
	}
	f.known = failing.Find(ledger.Read)
	f.index = index
	f.at = now
	return f.known
}
