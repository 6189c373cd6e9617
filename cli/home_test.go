package cli

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"lanjobs/cli/client"
	"lanjobs/node/machine/local"
	"lanjobs/transport/identity"
)

func TestStepWithoutHomeFindsTheRunningNodeOfItsAccount(t *testing.T) {
	for name, c := range map[string]struct{ hasHome, isStopped, fallbackHasNode, wantsNode, wantsLogins bool }{
		"running node":           {wantsNode: true, wantsLogins: true},
		"stopped node":           {isStopped: true, wantsLogins: true},
		"node made without HOME": {fallbackHasNode: true},
		"HOME is set":            {hasHome: true},
	} {
		t.Run(name, func(t *testing.T) {
			home, fallback := t.TempDir(), t.TempDir()
			dataDir := local.DataDirIn(home)
			if err := os.MkdirAll(dataDir, 0o700); err != nil {
				t.Fatal(err)
			}
			store, err := local.Open(dataDir)
			if err != nil {
				t.Fatal(err)
			}
			defer store.Close()
			if c.isStopped {
				store.Close()
			}
			if c.fallbackHasNode {
				if err := identity.New("old").Save(fallback); err != nil {
					t.Fatal(err)
				}
			}
			variables := map[string]string{}
			if c.hasHome {
				variables["HOME"] = "/elsewhere"
			}
			m := &client.Machine{GOOS: "linux", Getenv: func(name string) string { return variables[name] }, DataDir: func() string { return fallback },
				ConfigDir: func() (string, error) { return "", errors.New("no HOME") }}
			useAccountHome(m, home)
			configDir, _ := m.ConfigDir()
			hasNode, hasLogins := m.DataDir() == dataDir, configDir == filepath.Join(home, ".config")
			if hasNode != c.wantsNode || hasLogins != c.wantsLogins {
				t.Errorf("got the account's node: %v, and its logins: %v; want %v and %v", hasNode, hasLogins, c.wantsNode, c.wantsLogins)
			}
		})
	}
}
