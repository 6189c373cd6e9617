package joining

import (
	"context"
	"net"
	"net/netip"
	"runtime"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/local"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// WithToken makes the node of a data folder a member of the cluster that peer belongs to.
func WithToken(ctx context.Context, cfg local.Config, peer, token string, worker bool) (cluster string, err error) {
	j, err := newJoiner(ctx, cfg, peer, worker)
	if err != nil {
		return "", err
	}
	return j.join(ctx, token)
}

// Talk has the callbacks through which pairing informs the user.
type Talk struct {
	// Show shows the code to type on a member, and how long it is good; it is called again if the code had to be changed.
	Show func(code string, left time.Duration)
	// Say shows progress messages.
	Say func(text string)
}

// Admission is a machine that was let in by its code. Nothing has been changed here yet.
type Admission struct {
	By   string                                            // who approved
	Join func(context.Context) (cluster string, err error) // makes this machine a member
}

// WithCode waits with a code until a person on a member lets this machine in.
func WithCode(ctx context.Context, cfg local.Config, peer string, worker bool, talk Talk) (a Admission, err error) {
	j, err := newJoiner(ctx, cfg, peer, worker)
	if err != nil {
		return a, err
	}
	grant, err := join.Pair(ctx, join.PairConfig{Config: j.conf, Say: talk.Say,
		Show: func(code identity.PairCode, left time.Duration) { talk.Show(code.String(), left) }})
	if err != nil {
		return a, err
	}
	return Admission{grant.By, func(ctx context.Context) (string, error) { return j.join(ctx, grant.Token) }}, nil
}

// joiner is a machine that joins, under the identity that it will have in the cluster.
type joiner struct {
	cfg    local.Config
	listen netip.AddrPort
	worker bool
	self   *identity.Identity
	conf   join.Config
}

func newJoiner(ctx context.Context, cfg local.Config, peer string, worker bool) (*joiner, error) {
	if err := cfg.Validate(); err != nil {
		return nil, task.NewProblem(task.ErrInvalid, err.Error(), "")
	}
	addr, err := cfg.ListenAddr(local.Settings{})
	if err != nil {
		return nil, err
	}
	if err := local.CheckStart(cfg); err != nil {
		return nil, err
	}
	self, err := identity.New(cfg.Name)
	if err != nil {
		return nil, err
	}
	peer = FindPeer(ctx, cfg, peer)
	return &joiner{cfg: cfg, listen: addr, worker: worker, self: self, conf: join.Config{
		Peer: peer, Identity: self, Net: transport.DialTCP, Addrs: local.Addresses(addr, ownToward(ctx, peer)...), Clock: cfg.Clock,
		Info:     infoOf(self, cfg, worker),
		HasRoute: func(a netip.AddrPort) bool { _, ok := discovery.LocalToward(a); return ok }}}, nil
}

// infoOf is what a cluster must know of a machine before its first registration.
func infoOf(self *identity.Identity, cfg local.Config, worker bool) task.NodeInfo {
	return task.NodeInfo{ID: self.NodeID, Name: self.Name, OS: runtime.GOOS, Arch: runtime.GOARCH, Version: cfg.Version, Level: fsm.Level, Voter: !worker, Slots: cfg.Slots}
}

// ownToward returns the local address that routes to a member, without sending anything. The join must announce this address, or a machine
// with many interfaces might be unreachable at first.
func ownToward(ctx context.Context, peer string) []netip.Addr {
	_, addr, err := join.PeerAddr(peer)
	if err != nil {
		return nil
	}
	conn, err := (&net.Dialer{Timeout: lookupLead}).DialContext(ctx, "udp", addr)
	if err != nil {
		return nil
	}
	defer conn.Close()
	return []netip.Addr{conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()}
}

// join redeems a token, sets the old data aside and writes the new identity. Local steps that can fail come first, because the token is
// used up once the cluster answers.
func (j *joiner) join(ctx context.Context, token string) (cluster string, err error) {
	rules, err := local.StoredRules(j.cfg.DataDir) // they belong to the machine, whichever cluster it is in
	if err != nil {
		return "", err
	}
	if err := checkPort(j.listen); err != nil {
		return "", err
	}
	j.conf.Token = token
	reply, err := join.WithToken(ctx, j.conf)
	if err != nil {
		return "", err
	}
	if err := j.self.Adopt(reply.Cluster, reply.Cert); err != nil {
		return "", err
	}
	j.cfg.Rules = j.cfg.Rules.Over(rules)
	if err := local.SetAside(j.cfg.DataDir); err != nil {
		return "", err
	}
	return reply.Cluster.Name, j.writeFolder(reply.Members)
}

// writeFolder writes a new member's data folder; the identity last.
func (j *joiner) writeFolder(members []identity.Member) error {
	if err := identity.MakeFolder(j.cfg.DataDir); err != nil {
		return err
	}
	store, err := local.Open(j.cfg.DataDir)
	if err != nil {
		return err
	}
	defer store.Close()
	s := local.Settings{Listen: j.cfg.Listen, Worker: j.worker, Rules: j.cfg.Rules}
	for _, m := range members {
		s.Seeds = append(s.Seeds, m.Addrs...)
		if err := store.Book().Save(m.ID, discovery.Peer{About: discovery.About{Name: m.Name}, Addrs: m.Addrs}); err != nil {
			return err
		}
	}
	if err := store.SetSettings(s); err != nil {
		return err
	}
	return j.self.Save(j.cfg.DataDir)
}
