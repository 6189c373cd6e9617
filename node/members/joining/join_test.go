package joining

import (
	"net"
	"testing"

	"lanjobs/node/machine/local"
	"lanjobs/transport/identity"
)

// A machine that could not start does not contact the cluster. Otherwise it would waste its token and leave a dead member.
func TestJoinChecksLocalSetupFirst(t *testing.T) {
	member, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer member.Close()
	asked := make(chan struct{}, 1)
	go func() {
		if c, err := member.Accept(); err == nil {
			asked <- struct{}{}
			_ = c.Close()
		}
	}()
	token := identity.NewJoinToken(identity.Fingerprint{}).String()
	for what, change := range map[string]func(*local.Config){
		"a user that this machine does not have": func(c *local.Config) { c.Rules.RunAs = new("nobody-of-this-name") },
		"another one that tasks may ask for":     func(c *local.Config) { c.Rules.AllowUsers = []string{"nobody-of-this-name"} },
		"a port that is taken":                   func(c *local.Config) { c.Listen = member.Addr().String() },
		"a folder that cannot be made":           func(c *local.Config) { c.DataDir = "/dev/null/data" },
	} {
		cfg := local.DefaultConfig()
		cfg.DataDir, cfg.Name, cfg.Listen = t.TempDir(), "mini", "127.0.0.1:0"
		change(&cfg)
		if _, err := WithToken(t.Context(), cfg, member.Addr().String(), token, false, nil); err == nil {
			t.Errorf("%s: no error", what)
		}
		select {
		case <-asked:
			t.Fatalf("%s: the member was asked", what)
		default:
		}
	}
}
