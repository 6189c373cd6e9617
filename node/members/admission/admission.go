package admission

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"

	"lanjobs/fsm"
	"lanjobs/node/leader"
	"lanjobs/task"
	"lanjobs/task/format/legacy"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// Ledger lets the leader read and change the state of the cluster.
type Ledger interface {
	Leading() bool
	Read(func(*fsm.State))
	Propose(context.Context, fsm.Command) (fsm.Result, error)
}

// Config has the dependencies of an Admission.
type Config struct {
	Cluster identity.ClusterInfo // the cluster that this machine belongs to
	Ledger  Ledger
	// Addresses returns the addresses of all members except the given one.
	Addresses func(except task.NodeID) []identity.Member
	// Met is a callback that receives the id and addresses of each newly admitted member.
	Met   func(task.NodeID, discovery.Peer)
	Clock task.Clock
	Log   *slog.Logger
}

// Admission lets new machines join the cluster and new clients log in.
type Admission struct {
	Config
	Desk *Desk

	// admitting is a semaphore. Without it, machines that join at once would all find the same name or the last place free.
	admitting chan struct{}
}

// New returns a member's Admission. It refuses all requests while the member does not lead.
func New(c Config) *Admission { return &Admission{c, newDesk(c), make(chan struct{}, 1)} }

// Pair handles a pairing request that a member has forwarded to the leader.
func (a *Admission) Pair(ctx context.Context, _ task.NodeID, q *join.PairRelay) (*join.PairReply, error) {
	reply, err := a.Desk.Ask(ctx, q.Request, q.Remote)
	return &reply, err
}

// Join admits a machine that has a token.
func (a *Admission) Join(ctx context.Context, _ task.NodeID, q *join.Request) (*join.Reply, error) {
	if q.Info.ID == "" || names.Clean(q.Info.Name) != q.Info.Name {
		return nil, task.NewProblem(task.ErrInvalid, fmt.Sprintf("node name %q: use a-z, 0-9 and -", q.Info.Name), "")
	}
	if role, _ := a.tokenRole(q.TokenSecret); role != "" {
		return nil, task.NewProblem(task.ErrNotAllowed, "this is a login token; a machine needs a join token.", "Create a join token on a member: "+paste.Command("lanjobs token create"))
	}
	key, err := identity.CSRKeyHash(q.CSR)
	if err != nil {
		return nil, err
	}
	admit := &fsm.AdmitNode{TokenHash: identity.HashSecret(q.TokenSecret), Node: q.Info.ID, Name: q.Info.Name, Worker: !q.Info.Voter, Key: key}
	err = a.admit(ctx, admit, func(s *fsm.State) error {
		return cmp.Or(checkPlace(s, q.Info), checkVersion(s, q), checkTokenOwner(s, admit.TokenHash, q.Info.Name, q.Info.ID, key))
	})
	if err != nil {
		return nil, err
	}
	return a.welcome(q.CSR, q.Info, q.Addrs)
}

// commit proposes a command and waits for the result. It returns an error if the ledger refuses the command.
func (c *Config) commit(ctx context.Context, command fsm.Command) error {
	return fsm.ErrorOf(c.Ledger.Propose(ctx, command))
}

type admitCommand interface {
	fsm.Command
	Refusal(*fsm.State) *task.Problem
}

// admit commits the command that admits a new machine or client. It first verifies the caller's token, and only then calls check.
// An invalid token therefore writes nothing to the Raft log and reveals nothing about the cluster.
func (a *Admission) admit(ctx context.Context, c admitCommand, check func(*fsm.State) error) (err error) {
	select {
	case a.admitting <- struct{}{}:
		defer func() { <-a.admitting }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if !a.Ledger.Leading() { // only the leader knows all tokens
		return errNotLeading
	}
	a.Ledger.Read(func(s *fsm.State) {
		if refusal := c.Refusal(s); refusal != nil {
			err = refusal
		} else {
			err = check(s)
		}
	})
	if err != nil {
		return err
	}
	return a.commit(context.WithoutCancel(ctx), c) // the entry is committed even if the caller gives up, and the next check must see it
}

// welcome issues the certificate of a newly admitted member, and returns it with the addresses of the other members.
func (a *Admission) welcome(csr string, info task.NodeInfo, addrs []string) (*join.Reply, error) {
	reply := &join.Reply{Cluster: a.Cluster}
	var key []byte
	a.Ledger.Read(func(s *fsm.State) { key, reply.Cluster.GossipKey = s.Cluster.CAKey, s.Cluster.GossipKey })
	ca, err := identity.ParseCA(key)
	if err != nil {
		return nil, err
	}
	if reply.Cert, err = ca.Issue(csr, info.ID); err != nil {
		return nil, err
	}
	a.Met(info.ID, discovery.Peer{Name: info.Name, Version: info.Version, Voter: info.Voter, Addrs: addrs, Seen: a.Clock.Wall()})
	reply.Members = a.Addresses(info.ID)
	return reply, nil
}

// checkVersion refuses a machine that is too old for this leader, or cannot work at the cluster's level. It might be unable to read the ledger.
func checkVersion(s *fsm.State, q *join.Request) error {
	info := q.Info
	if task.RetiredLevel(info.Level) {
		return legacy.MachineProblem(info.Name)
	}
	oldest := max(info.Level, task.FirstLevel)
	info.Level = max(oldest, q.NewestLevel)
	if task.TooOld(info.Level) {
		return task.NewProblem(task.ErrConflict,
			fmt.Sprintf("this is lanjobs %s, but cluster %q needs %s or later. Nothing was changed.", info.Version, s.Cluster.Name, task.OldestRelease),
			"Install the version of the members here, and type the command again. To see that version, type on a member: "+paste.Command("lanjobs version"))
	}
	level := max(s.Nodes.Level(), task.OldestLevel) // a member below that gets no work, so it keeps nobody out
	if level < oldest || level > info.Level {
		return leader.LevelProblem(s, &info, level)
	}
	return nil
}

// checkNameFree returns an error if another member already has a machine's name. Names must be unique, because users identify machines by them.
func checkNameFree(s *fsm.State, info task.NodeInfo) error {
	for _, n := range s.Nodes.Members() {
		switch {
		case n.Info.Name != info.Name || n.Info.ID == info.ID:
		case n.Incarnation == 0:
			return nameJustTaken(s.Cluster.Name, info.Name)
		default:
			return nameTaken(s.Cluster.Name, info, n.Online)
		}
	}
	return nil
}

// nameJustTaken returns the error for the name of a machine that has not started yet, as when clones of one image join at once.
func nameJustTaken(cluster, name string) error {
	return task.NewProblem(task.ErrConflict, fmt.Sprintf("%q already has a machine called %q, which was admitted and has not started yet", cluster, name),
		"Give the new machine another name: --node-name NAME. Clones of one image each need their own. If that was this machine, start its node: "+
			paste.Command("lanjobs restart")+" · If its join has failed, remove it on a member: "+paste.Command("lanjobs node rm %s", name))
}

// nameTaken returns the error for a name that is already in use. It suggests removing the other node only if that is silent: a node that
// answers may be on this same machine, run by another user.
func nameTaken(cluster string, newcomer task.NodeInfo, online bool) error {
	name := newcomer.Name
	detail, hint := fmt.Sprintf("%q already has a machine called %q", cluster, name), "Give the new machine another name: --node-name NAME. "
	if online {
		look := "See it: " + paste.Command("sudo lanjobs status")
		if newcomer.OS == "windows" {
			look = "See it as administrator: " + paste.Command("lanjobs status")
		}
		return task.NewProblem(task.ErrConflict, detail+", which is online", hint+"If that is this machine, its node has stopped only a moment ago, or another user runs it. "+look)
	}
	return task.NewProblem(task.ErrConflict, detail+", which is silent",
		hint+"If that is this machine, start its node: "+paste.Command("lanjobs restart")+" · If its data is lost or was moved aside, remove the old node: "+paste.Command("lanjobs node rm %s", name))
}
