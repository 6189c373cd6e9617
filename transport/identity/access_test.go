package identity_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/transport/identity"
)

// A saved login can be loaded again, and a damaged one is refused.
func TestAccessSaveAndLoad(t *testing.T) {
	c := newCluster(t, "home")
	a, dir := c.client(t, "anna@laptop"), t.TempDir()
	a.Members = []identity.Member{{ID: "m", Name: "mini-1", Addrs: []string{"10.0.0.7:7420"}}}
	names, texts := a.Text()
	for i, name := range names {
		if err := os.WriteFile(filepath.Join(dir, name), texts[i], 0o600); err != nil {
			t.Fatal(err)
		}
	}
	back, err := identity.LoadAccess(dir)
	if err != nil || back.ID != a.ID || back.Addrs()[0] != "10.0.0.7:7420" {
		t.Fatalf("%+v, %v", back, err)
	}
	for _, spoil := range []func(string) string{
		func(s string) string { return strings.Replace(s, a.ID, "c0123456789a", 1) },
		func(s string) string { return strings.Replace(s, "BEGIN PRIVATE", "BEGIN PUBLIC", 1) },
		func(s string) string { return s[:len(s)/2] },
	} {
		if err := os.WriteFile(filepath.Join(dir, identity.AccessFile), []byte(spoil(string(texts[1]))), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := identity.LoadAccess(dir); err == nil || errors.Is(err, os.ErrNotExist) {
			t.Errorf("a damaged file: %v", err)
		}
	}
	if _, err := identity.LoadAccess(t.TempDir()); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("no file: %v", err)
	}
}
