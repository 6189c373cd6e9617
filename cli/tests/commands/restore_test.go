package commands

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/node/machine/local"
	"lanjobs/node/raft/recovery"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// TestRestoreConfirmsMachinesAndClients: a backup does not know who was removed after it was made. So restore shows the names and asks before it
// changes anything. --without leaves names out.
func TestRestoreConfirmsMachinesAndClients(t *testing.T) {
	tier.Slow(t)
	head := transport.BackupHead{Format: transport.BackupFormat, Cluster: "home", ClusterID: "c1", Created: time.Unix(1e9, 0)}
	file, err := transport.SealBackup([]byte(`{"format":1,"cluster":"home","cluster_id":"c1"}`+"\nstate"), []byte("four words make one"))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		typed    string
		code     int
		args     []string
		asked    string
		restored bool
	}{
		{"n\n", exit.Bad, nil, "Machines that may come back: one, sold.\nIf one of them was removed", false},
		{"y\n", exit.Done, []string{"--without", "sold"}, "Machines that may come back: one.\n", true},
		{"y\n", exit.Done, []string{"--keep-clients"}, "Clients that keep their access: anna@laptop.\n", true},
		{"", exit.Done, []string{"--yes"}, "", true},
	} {
		b := newFakeMachine(t)
		b.up = false
		dir := t.TempDir()
		path, pass := filepath.Join(dir, "f"), filepath.Join(dir, "pass")
		if os.WriteFile(path, file, 0o600) != nil || os.WriteFile(pass, []byte("four words make one\n"), 0o600) != nil {
			t.Fatal("no files")
		}
		var how *recovery.How
		b.w.Host.Nodes.CheckBackup = func([]byte) (*transport.RestoreView, error) {
			return &transport.RestoreView{BackupHead: head, Machines: []string{"one", "sold"}, Clients: []string{"anna@laptop"}}, nil
		}
		b.w.Host.Nodes.Restore = func(_ context.Context, _ local.Config, _ *transport.Backup, h recovery.How) (*transport.RestoreView, error) {
			how = &h
			return &transport.RestoreView{BackupHead: head, Node: "mini-1", NewGeneration: 2, Machines: []string{"one"}, Withdrawn: []string{"sold"}}, nil
		}
		b.w.Input.TTY, b.w.Input.Stdin = true, strings.NewReader(c.typed)
		b.expect(c.code, append([]string{"backup", "restore", path, "--passphrase-file", pass}, c.args...)...)
		if !strings.Contains(b.err.String(), c.asked) || (c.asked == "") == strings.Contains(b.err.String(), "may come back") {
			t.Errorf("%q: asked %s", c.args, b.err)
		}
		if (how != nil) != c.restored || how != nil && slices.Contains(c.args, "--without") != slices.Contains(how.Without, "sold") {
			t.Errorf("%q, %q: restored %+v", c.args, c.typed, how)
		}
		if c.restored {
			for _, words := range []string{"Machines in the backup: one.", "remove it again now: lanjobs node rm NAME", "Access revoked: sold.", "lanjobs login mini-1 --role ROLE"} {
				b.wants("stdout", b.out.String(), words)
			}
		}
	}
	for flag, hint := range map[string]string{"--yes": "and add --replace", "--replace": "and try again"} {
		b := newFakeMachine(t)
		b.write("f", string(file))
		b.expect(exit.Conflict, "backup", "restore", "f", flag)
		b.wants("stderr", b.err.String(), hint)
	}
}
