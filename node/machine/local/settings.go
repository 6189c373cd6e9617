package local

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"go.etcd.io/bbolt"

	"lanjobs/task"
	"lanjobs/task/runner/users"
	"lanjobs/transport"
)

// Settings are the options from init, join or an earlier start that later starts need.
type Settings struct {
	Listen string   `json:"listen,omitempty"`
	Worker bool     `json:"worker,omitempty"` // the node joined with --worker, so it never votes
	Seeds  []string `json:"seeds,omitempty"`  // addresses of members at the time of joining
	Rules  Rules    `json:"rules,omitzero"`
	Begin  Begin    `json:"begin,omitzero"`
	// VPN is this machine's address in the VPN that its user has chosen with lanjobs join. It is invalid if there is none.
	VPN netip.Prefix `json:"vpn,omitzero"`
	// Flags holds the --slots, --tempo and --listen flags of the last start, so that `lanjobs restart` can repeat them.
	Flags []string `json:"flags,omitempty"`
}

// Begin describes a recovery or restore, which this node must record in the ledger when it first becomes the leader.
type Begin struct {
	By       string        `json:"by,omitempty"`
	Reason   string        `json:"reason,omitempty"`
	Admit    bool          `json:"admit,omitempty"`    // the restored ledger does not list this node yet
	Replaces []task.NodeID `json:"replaces,omitempty"` // the nodes in the backup that this node replaces
}

// Settings returns the stored settings.
func (s *Store) Settings() (out Settings, err error) {
	err = s.view(bucketMeta, func(b *bbolt.Bucket) error {
		if v := b.Get(keySettings); v != nil {
			return json.Unmarshal(v, &out)
		}
		return nil
	})
	return out, err
}

// SetSettings stores the settings.
func (s *Store) SetSettings(v Settings) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return s.update(bucketMeta, func(b *bbolt.Bucket) error {
		if v.Rules.isSet() {
			if err := putNumber(b, keyFormat, firstFormat); err != nil {
				return err
			}
		}
		return b.Put(keySettings, text)
	})
}

// SetVPN stores Settings.VPN.
func (s *Store) SetVPN(vpn netip.Prefix) error {
	settings, err := s.Settings()
	if err != nil {
		return err
	}
	settings.VPN = vpn
	return s.SetSettings(settings)
}

// Start merges a configuration into the saved settings, saves the result and returns it. It fails if tasks cannot run as the configured
// users.
func (s *Store) Start(c Config) (Settings, error) {
	before, err := s.Settings()
	if err != nil {
		return before, err
	}
	now := before
	if c.Labels != nil {
		c.Rules.Labels = c.Labels
	}
	now.Rules, now.Flags = c.Rules.Over(before.Rules), c.Flags()
	if c.Listen != transport.DefaultListen() && c.Listen != before.Listen { // an address that overrides the saved one
		now.Flags = append(now.Flags, "--listen", c.Listen)
	}
	if err := c.CheckUsers(now.Rules); err != nil {
		return now, err
	}
	if len(now.Rules.users()) > 0 && os.Getuid() == 0 {
		if err := allowTraversal(c.DataDir); err != nil {
			return now, fmt.Errorf("set the data folder's permissions for tasks that run as other users: %w", err)
		}
	}
	if !c.Rules.isSet() && slices.Equal(now.Flags, before.Flags) {
		return now, nil
	}
	return now, s.SetSettings(now)
}

// CheckUsers returns an error if a user that tasks may run as does not exist, or if this node cannot switch to that user.
func (c Config) CheckUsers(r Rules) error {
	dir, err := c.RunnerDir()
	if err != nil {
		return err
	}
	return users.Check(r.User(), r.AllowUsers, dir)
}

// StartFlags returns the flags with which a stopped node was last started.
func StartFlags(dataDir string) ([]string, error) {
	s, err := StoredSettings(dataDir)
	return s.Flags, err
}

// StoredRules reads the restrictions that the machine's owner has set from the data folder of a stopped node.
func StoredRules(dataDir string) (Rules, error) {
	s, err := StoredSettings(dataDir)
	return s.Rules, err
}

// StoredSettings reads the settings of a stopped node. It returns the zero value if node.db is missing, foreign, damaged or too new.
func StoredSettings(dataDir string) (Settings, error) {
	if _, err := os.Stat(filepath.Join(dataDir, StoreFile)); err != nil || CheckFolder(dataDir) != nil { // Open would write to a foreign file
		return Settings{}, nil
	}
	store, err := Open(dataDir)
	if _, newer := errors.AsType[*FormatError](err); newer || errors.Is(err, ErrDamaged) {
		return Settings{}, nil
	}
	if err != nil {
		return Settings{}, err
	}
	s, err := store.Settings()
	return s, errors.Join(err, store.Close())
}
