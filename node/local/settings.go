package local

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"go.etcd.io/bbolt"

	"lanjobs/task"
	"lanjobs/task/runner/users"
)

// Settings are the options from init, join or an earlier start that later starts need.
type Settings struct {
	Listen string   `json:"listen,omitempty"`
	Worker bool     `json:"worker,omitempty"` // joined with --worker: never a voter
	Seeds  []string `json:"seeds,omitempty"`  // addresses of members at the time of joining
	Rules  Rules    `json:"rules,omitzero"`
	Begin  Begin    `json:"begin,omitzero"`
	// Flags are those of the last start that are not kept otherwise, for lanjobs restart.
	Flags []string `json:"flags,omitempty"`
}

// Begin is what the first leader of a recovered or restored cluster has to commit on this machine.
type Begin struct {
	By       string        `json:"by,omitempty"`
	Reason   string        `json:"reason,omitempty"`
	Admit    bool          `json:"admit,omitempty"`    // restored: this machine is new in the state
	Replaces []task.NodeID `json:"replaces,omitempty"` // with Admit: the nodes that this machine replaces
}

var keySettings = []byte("settings")

// Settings returns the stored settings.
func (s *Store) Settings() (out Settings, err error) {
	err = s.db.View(func(tx *bbolt.Tx) error {
		if v := tx.Bucket(bucketMeta).Get(keySettings); v != nil {
			return json.Unmarshal(v, &out)
		}
		return nil
	})
	return out, err
}

// SetSettings stores the settings.
func (s *Store) SetSettings(v Settings) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return s.db.Update(func(tx *bbolt.Tx) error { return tx.Bucket(bucketMeta).Put(keySettings, b) })
}

// Start returns the settings for a start with a configuration, and stores what the configuration changes. It fails if the machine cannot obey
// the rules.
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
	if err := c.checkUsers(now.Rules); err != nil {
		return now, err
	}
	if len(now.Rules.users()) > 0 && os.Getuid() == 0 {
		if err := letThrough(c.DataDir); err != nil {
			return now, fmt.Errorf("let the users of tasks reach their working directories: %w", err)
		}
	}
	if !c.Rules.isSet() && slices.Equal(now.Flags, before.Flags) {
		return now, nil
	}
	return now, s.SetSettings(now)
}

// checkUsers reports whether this machine has the users whose names are in some rules, and may run tasks as them.
func (c Config) checkUsers(r Rules) error {
	dir, err := c.RunnerDir()
	if err != nil {
		return err
	}
	return users.Check(r.User(), r.AllowUsers, dir)
}

// StartFlags returns the flags of serve with which the node of a data folder last started. The node must not run.
func StartFlags(dataDir string) ([]string, error) {
	s, err := storedSettings(dataDir)
	return s.Flags, err
}

// StoredRules returns the rules in a data folder whose node does not run.
func StoredRules(dataDir string) (Rules, error) {
	s, err := storedSettings(dataDir)
	return s.Rules, err
}

// storedSettings reads the settings in a data folder whose node does not run; the zero value if there are none, or none that this version
// can read.
func storedSettings(dataDir string) (Settings, error) {
	if _, err := os.Stat(filepath.Join(dataDir, StoreFile)); err != nil {
		return Settings{}, nil
	}
	store, err := Open(dataDir)
	if errors.Is(err, ErrNewer) || errors.Is(err, ErrDamaged) {
		return Settings{}, nil
	}
	if err != nil {
		return Settings{}, err
	}
	s, err := store.Settings()
	return s, errors.Join(err, store.Close())
}
