package joining

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"

	"lanjobs/node/machine/local"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
)

// CreateCluster makes a stopped node the first member of a new cluster. The node keeps its jobs.
func CreateCluster(cfg local.Config, name string) (*apitype.InitView, error) {
	if err := local.CheckReadable(cfg); err != nil {
		return nil, err
	}
	if err := local.CheckStart(cfg); err != nil {
		return nil, err
	}
	store, err := local.Open(cfg.DataDir)
	if err != nil {
		return nil, err
	}
	defer store.Close()
	self, err := identity.Load(cfg.DataDir)
	if errors.Is(err, fs.ErrNotExist) {
		self = identity.New(cfg.Name)
	} else if err != nil {
		return nil, err
	}
	return Found(cfg, store, self, name)
}

// Found writes the settings, CA key and identity for a new cluster into the data folder. The node creates the cluster at its next start.
func Found(cfg local.Config, store *local.Store, self *identity.Identity, name string) (*apitype.InitView, error) {
	if self.Member() {
		return nil, task.NewProblem(task.ErrConflict, fmt.Sprintf("this machine already belongs to %q", self.Cluster.Name), "For details: "+paste.Command("lanjobs status"))
	}
	name = cmp.Or(name, "home")
	if names.Clean(name) != name {
		return nil, task.NewProblem(task.ErrInvalid, fmt.Sprintf("cluster name %q: use a-z, 0-9 and -", name), "")
	}
	addr, err := cfg.ListenAddr(local.Settings{})
	if err != nil {
		return nil, err
	}
	if err := checkPort(addr); err != nil {
		return nil, err
	}
	info, ca, err := identity.NewCluster(name)
	if err != nil {
		return nil, err
	}
	if err := ca.Admit(self, info); err != nil {
		return nil, err
	}
	old, err := store.Settings()
	if err != nil {
		return nil, err
	}
	if err := errors.Join(store.SetSettings(local.Settings{Listen: cfg.Listen, Rules: cfg.Rules.Over(old.Rules)}), ca.Save(cfg.DataDir)); err != nil {
		return nil, err
	}
	if err := self.Save(cfg.DataDir); err != nil {
		return nil, err
	}
	return &apitype.InitView{Cluster: name, ClusterID: info.ID, Node: self.Name, Fingerprint: ca.Fingerprint().Short(), Addresses: local.Addresses(addr)}, nil
}

// checkPort returns an error if the cluster port cannot be opened.
func checkPort(addr netip.AddrPort) error {
	tcp, udp, err := discovery.ListenPort(context.Background(), addr)
	if err != nil {
		return err
	}
	_, _ = tcp.Close(), udp.Close()
	return nil
}
