package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"lanjobs/node/local"
	"lanjobs/node/network"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// A recovery or a restored backup begins a later history of the cluster (see identity.GenerationNumber). Members of different histories refuse
// each other's messages. A member that was away and hears of a later history does one of these:
//
//	nobody leads its own history, and the later one has a leader  it goes over, under its id; its log is set aside
//	it has started just now, and the later one has a leader       the same: machines that start together elect a leader of the earlier history
//	                                                              before they hear of the later one
//	its own history has a leader, or the numbers are equal        it stops its tasks and its Raft. Only a person can know which history counts,
//	                                                              and until then nothing may be done in both
//	the later history does not know it                            the backup is older than its joining: its status says how to join again
//
// Stopping loses nothing: the log stays where it is.

const (
	historyTimeout  = 2 * time.Second
	historyPatience = 3 // checks without a leader before a running node switches to a newer generation
	// historyStart is how long after its start a node switches to a newer generation even if its own has a leader.
	historyStart = time.Minute
)

// historyStep is how a node reacts to a newer generation of its cluster.
type historyStep int

const (
	historyWait    historyStep = iota // the newer generation has no leader yet
	historyOver                       // switch to the newer generation
	historyUnknown                    // the newer generation does not know this node
	historyStop                       // stop; a person must choose a generation
)

// stepOf decides how to react to r, the answer from the newest generation. own is this node's generation. led says whether that has a
// leader, and young whether the node has just started.
func stepOf(own uint64, r *transport.HistoryReply, led, young bool) historyStep {
	switch {
	case r.Leader == "":
		return historyWait
	case !mayGoOver(own, r):
		return historyStop
	case led && !(young && r.Member):
		return historyStop
	case !r.Member:
		return historyUnknown
	}
	return historyOver
}

// histories knows the generations of other members, and follows the latest one.
type histories struct {
	self    *identity.Identity
	net     *network.Network
	status  *status
	clock   task.Clock
	started task.Boot
	leader  func() task.NodeID // of this machine's own history, "" if it knows none
	goOver  func(*errOver)     // restarts the node in a newer generation

	mu         sync.Mutex
	heard      map[task.NodeID]uint64 // generations, as calls and streams have shown them
	leaderless int                    // checks without a leader; used only by follow
}

// hear records the cluster generation that another member has reported.
func (h *histories) hear(id task.NodeID, generation uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.heard[id] = generation
}

func (h *histories) clone() map[task.NodeID]uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	out := map[task.NodeID]uint64{}
	maps.Copy(out, h.heard)
	return out
}

// others returns the members that have shown a later or an earlier generation.
func (h *histories) others() (later, earlier []task.NodeID) {
	of := h.clone()
	for _, id := range h.net.Book.IDs() {
		if p, ok := h.net.Book.Peer(id); ok && h.net.Gossip.Alive(id) {
			of[id] = max(of[id], p.Generation)
		}
	}
	own := max(h.self.Cluster.Generation, 1)
	for _, id := range slices.Sorted(maps.Keys(of)) {
		switch g := max(of[id], 1); {
		case g > own:
			later = append(later, id)
		case g < own && h.net.Gossip.Alive(id):
			earlier = append(earlier, id)
		}
	}
	return later, earlier
}

// ask asks all known members, before this machine's Raft starts, whether the cluster has a later history by now.
func (h *histories) ask(ctx context.Context) error {
	if !h.net.Joined() {
		return nil
	}
	ctx, cancel := transport.WithTimeout(ctx, h.clock, copyTimeout)
	defer cancel()
	id, r := h.latest(h.net.AskHistories(ctx, h.net.Others()))
	switch {
	case r == nil:
		return nil
	case !mayGoOver(h.self.Cluster.Generation, r) || !r.Member:
		return nil // follow checks again later
	}
	return &errOver{r.Cluster, h.net.Name(id)}
}

// latest returns the reply with the newest cluster generation, or nil if none is newer than this machine's.
func (h *histories) latest(replies map[task.NodeID]*transport.HistoryReply) (from task.NodeID, latest *transport.HistoryReply) {
	c := h.self.Cluster
	for _, id := range slices.Sorted(maps.Keys(replies)) {
		r := replies[id]
		if r.Cluster.ID == c.ID && r.Cluster.Generation > max(c.Generation, 1) && (latest == nil || r.Cluster.Generation > latest.Cluster.Generation) {
			from, latest = id, r
		}
	}
	return from, latest
}

// follow checks once for a newer generation and does what stepOf decides.
func (h *histories) follow(ctx context.Context) {
	if h.status.isOut() {
		return
	}
	later, earlier := h.others()
	if len(later)+len(earlier) == 0 {
		h.status.note(aboutHistory, "")
		return
	}
	ask, cancel := transport.WithTimeout(ctx, h.clock, historyTimeout)
	defer cancel()
	replies := h.net.AskHistories(ask, slices.DeleteFunc(append(later, earlier...), func(id task.NodeID) bool { return id == h.self.NodeID }))
	id, r := h.latest(replies)
	if r == nil {
		h.tellEarlier(replies)
		return
	}
	led := h.leader() != ""
	if led {
		h.leaderless = 0
	}
	young := time.Duration(h.clock.Boot()-h.started) < historyStart
	switch stepOf(h.self.Cluster.Generation, r, led, young) {
	case historyStop:
		h.status.putOut(h.twoProblem(id, r))
	case historyUnknown:
		h.tellUnknown(id)
	case historyOver:
		if h.leaderless++; !led && h.leaderless < historyPatience {
			return
		}
		h.goOver(&errOver{r.Cluster, h.net.Name(id)})
	}
}

// tellEarlier warns on a node of the newer generation if another one may also be accepting jobs: an older generation with a leader, or a
// second recovery with the same number.
func (h *histories) tellEarlier(replies map[task.NodeID]*transport.HistoryReply) {
	own := h.self.Cluster.Generation
	for _, id := range slices.Sorted(maps.Keys(replies)) {
		r := replies[id]
		twin := identity.GenerationNumber(r.Cluster.Generation) == identity.GenerationNumber(own)
		if (r.Leader != "" || twin) && max(r.Cluster.Generation, 1) < own {
			h.tellTwo(id, r)
			return
		}
	}
	h.status.note(aboutHistory, "")
}

// tellTwo warns that the cluster exists twice. The earlier one stops as soon as its members hear of the later one.
func (h *histories) tellTwo(id task.NodeID, r *transport.HistoryReply) {
	own, other := identity.GenerationNumber(h.self.Cluster.Generation), identity.GenerationNumber(r.Cluster.Generation)
	text := fmt.Sprintf("%q exists twice: this machine is of generation %d, recovered or restored, while %s goes on in generation %d with a leader of its own. The two do not share changes. The older generation's machines stop when they reach this one; restart each of them to join it.", h.self.Cluster.Name, own, h.net.Name(id), other)
	if own == other {
		text = fmt.Sprintf("%q exists twice: %s and this machine were recovered independently of each other (generation %d). The two do not share changes. %s stops when it hears of this one; to take part in this one, there: lanjobs join MACHINE --replace, with a token of lanjobs token create here.", h.self.Cluster.Name, h.net.Name(id), own, h.net.Name(id))
	}
	h.status.note(aboutHistory, text)
}

// twoProblem returns the error that explains that this machine stopped because two generations of its cluster are running, and how to
// fix it.
func (h *histories) twoProblem(id task.NodeID, r *transport.HistoryReply) *task.Problem {
	cluster, name := h.self.Cluster.Name, h.net.Name(id)
	own, other := identity.GenerationNumber(h.self.Cluster.Generation), identity.GenerationNumber(r.Cluster.Generation)
	what := fmt.Sprintf("%q exists twice: %s is of generation %d, recovered or restored, while this machine's generation %d went on with a leader of its own.", cluster, name, other, own)
	help := fmt.Sprintf("To keep the cluster of %s, start the node here again: it joins that cluster, and its log is set aside. To keep this one, stop %s first, then start the node here again; there: lanjobs join MACHINE --replace", name, name)
	again := fmt.Sprintf("To keep the cluster of %s, run here: lanjobs join %s --replace, with a token of lanjobs token create there. To keep this one, do so there, then start the node here again.", name, name)
	switch {
	case other == own:
		what, help = fmt.Sprintf("%q exists twice: %s and this machine were recovered independently of each other (generation %d).", cluster, name, own), again
	case !r.Member:
		help = again // a restart would not make it a member
	}
	return task.NewProblem(task.ErrConflict, what+" What ran here is stopped, so that nothing is done twice; nothing is lost.", help)
}

// tellUnknown warns that this machine is not a member of the recovered or restored cluster.
func (h *histories) tellUnknown(id task.NodeID) {
	text := fmt.Sprintf("%q was restored from a backup made before this machine joined, so %s does not know it. The data here is unchanged. To become a member again: lanjobs join MACHINE --replace, with a token of lanjobs token create on %s", h.self.Cluster.Name, h.self.Name, h.net.Name(id))
	h.status.note(aboutHistory, text)
}

// errOver means that the node must restart to switch to a newer generation.
type errOver struct {
	to   identity.ClusterInfo
	from string // the member that reported the generation
}

func (e *errOver) Error() string {
	return fmt.Sprintf("the cluster is now at generation %d, according to %s", identity.GenerationNumber(e.to.Generation), e.from)
}

// mayGoOver reports whether a node may switch to another generation automatically. That generation must have a leader and a higher number.
func mayGoOver(own uint64, r *transport.HistoryReply) bool {
	return r.Leader != "" && identity.GenerationNumber(r.Cluster.Generation) > identity.GenerationNumber(own)
}

// goOver switches a stopped node to a newer cluster generation by updating its identity file. The next start archives the old Raft log.
// The node keeps its id, its work and its settings.
func goOver(cfg local.Config, over *errOver) error {
	store, err := local.Open(cfg.DataDir) // refuses a folder in use
	if err != nil {
		return err
	}
	defer store.Close()
	self, err := identity.Load(cfg.DataDir)
	if err != nil {
		return err
	}
	from := self.Cluster.Generation
	if err := self.Adopt(over.to, self.Cert); err != nil {
		return fmt.Errorf("go over to %w: %w", over, err)
	}
	// Move the audit log aside. It is indexed by log position, so it would skip the new generation's events as replays.
	name := fmt.Sprintf("%s.generation-%d", cfg.AuditDir(), identity.GenerationNumber(from))
	aside := local.FreePath(func(n int) string { // this runs twice after a crash before the identity is saved
		if n == 1 {
			return name
		}
		return fmt.Sprintf("%s.%d", name, n)
	})
	if err := os.Rename(cfg.AuditDir(), aside); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("go over to %w: %w", over, err)
	}
	cfg.Log.Warn("the cluster was recovered or restored while this machine was away: it goes over to the later history, and its log comes from the others",
		"from", identity.GenerationNumber(from), "to", identity.GenerationNumber(over.to.Generation), "told_by", over.from)
	return self.Save(cfg.DataDir)
}
