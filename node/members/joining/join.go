package joining

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/machine/local"
	"lanjobs/node/members/network"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// WithToken uses a join token to make this machine a member of the cluster that peer belongs to. old is nil if no node runs.
func WithToken(ctx context.Context, cfg local.Config, peer, token string, worker bool, old *OldNode) (cluster string, err error) {
	j, err := newJoiner(ctx, cfg, peer, worker)
	if err != nil {
		return "", err
	}
	return j.join(ctx, token, old)
}

// Talk has the callbacks through which pairing informs the user.
type Talk struct {
	// Show displays the pairing code and how long it is valid. It is called again if the code changes.
	Show func(code string, left time.Duration)
	// Say shows progress messages.
	Say func(text string)
}

// Admission is an approved request to join by a pairing code. The data folder stays unchanged until Join is called.
type Admission struct {
	By   string                                                      // the user who approved the request
	Join func(context.Context, *OldNode) (cluster string, err error) // makes this machine a member
}

// WithCode shows a pairing code and waits until a user approves it on a member of the cluster.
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
	return Admission{grant.By, func(ctx context.Context, old *OldNode) (string, error) { return j.join(ctx, grant.Token, old) }}, nil
}

// joiner holds the new identity and the settings of a machine that is joining a cluster.
type joiner struct {
	cfg    local.Config
	listen netip.AddrPort
	worker bool
	vpn    netip.Prefix // see local.Settings
	self   *identity.Identity
	conf   join.Config
}

func newJoiner(ctx context.Context, cfg local.Config, peer string, worker bool) (*joiner, error) {
	addr, err := cfg.ListenAddr(local.Settings{})
	if err != nil {
		return nil, err
	}
	if err := local.CheckStart(cfg); err != nil {
		return nil, err
	}
	self := identity.New(cfg.Name)
	peer = FindPeer(ctx, cfg, peer)
	if err := checkNotListed(ctx, cfg, peer); err != nil {
		return nil, err
	}
	resolved := resolvePeer(ctx, peer)
	return &joiner{cfg: cfg, listen: addr, worker: worker, vpn: vpnToward(resolved), self: self, conf: join.Config{
		Peer: peer, Identity: self, Net: transport.DialTCP, Addrs: local.Addresses(addr, resolved...), Clock: cfg.Clock,
		Info:     infoOf(self, cfg, worker),
		HasRoute: func(a netip.AddrPort) bool { _, ok := discovery.LocalToward(a); return ok }}}, nil
}

// infoOf returns the description that a machine sends with its join request.
func infoOf(self *identity.Identity, cfg local.Config, worker bool) task.NodeInfo {
	return task.NodeInfo{ID: self.NodeID, Name: self.Name, OS: runtime.GOOS, Arch: runtime.GOARCH, Version: cfg.Version, Level: fsm.Level, Voter: !worker, Slots: cfg.Slots}
}

// resolvePeer returns a member's address as ip:port, without sending anything to it. The join must announce the address that leads there,
// or a machine with many interfaces might be unreachable at first.
func resolvePeer(ctx context.Context, peer string) []string {
	_, addr, err := join.PeerAddr(peer)
	if err != nil {
		return nil
	}
	conn, err := (&net.Dialer{Timeout: lookupTimeout}).DialContext(ctx, "udp", addr)
	if err != nil {
		return nil
	}
	defer conn.Close()
	return []string{conn.RemoteAddr().String()}
}

// vpnToward returns this machine's address in the VPN that leads to the result of resolvePeer. It is invalid if no VPN does.
func vpnToward(resolved []string) netip.Prefix {
	peer, err := netip.ParseAddrPort(cmp.Or(resolved...))
	if err != nil {
		return netip.Prefix{}
	}
	return network.ThisSystem().VPNToward(peer)
}

// join redeems a token, sets the old data aside and writes the new identity. Local steps that can fail come first, because the token is
// used up once the cluster answers.
func (j *joiner) join(ctx context.Context, token string, old *OldNode) (cluster string, err error) {
	if old != nil {
		return j.replace(ctx, token, old)
	}
	if _, err := local.StoredRules(j.cfg.DataDir); err != nil {
		return "", err
	}
	if err := checkPort(j.listen); err != nil {
		return "", err
	}
	reply, err := j.redeem(ctx, token)
	if err != nil {
		return "", err
	}
	return j.settle(reply)
}

// redeem asks the cluster to admit this machine. It changes nothing in the data folder.
func (j *joiner) redeem(ctx context.Context, token string) (*join.Reply, error) {
	j.conf.Token = token
	reply, err := join.WithToken(ctx, j.conf)
	if err != nil {
		return nil, err
	}
	return reply, j.self.Adopt(reply.Cluster, reply.Cert)
}

// settle sets the old data aside, and stores the admitted identity. No node may run.
func (j *joiner) settle(reply *join.Reply) (cluster string, err error) {
	rules, err := local.StoredRules(j.cfg.DataDir) // the restrictions set by the machine's owner also apply in the new cluster
	if err != nil {
		return "", err
	}
	s := local.Settings{Listen: j.cfg.Listen, Worker: j.worker, Rules: j.cfg.Rules.Over(rules)}
	s.VPN = j.vpn
	for _, m := range reply.Members {
		s.Seeds = append(s.Seeds, m.Addrs...)
	}
	if _, typed, err := join.PeerAddr(j.conf.Peer); err == nil && !slices.Contains(s.Seeds, typed) {
		s.Seeds = append(s.Seeds, typed) // a machine behind a firewall hears no broadcasts, but a name leads it to a new address
	}
	return reply.Cluster.Name, local.ReplaceNode(j.cfg.DataDir, j.self, s, func(store *local.Store) error {
		for _, m := range reply.Members {
			if err := store.Book().Save(m.ID, discovery.Peer{Name: m.Name, Addrs: m.Addrs}); err != nil {
				return err
			}
		}
		return nil
	})
}
