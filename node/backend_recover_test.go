package node

import (
	"errors"
	"strings"
	"testing"

	"lanjobs/node/raft/recovery"
	"lanjobs/task"
	"lanjobs/transport"
)

func TestRestoreIsRefusedWhileTheClusterHasALeader(t *testing.T) {
	m, addr, _ := portOfCluster(t)
	snapshot, err := m.core.Ledger.TakeSnapshot()
	if err != nil {
		t.Fatal(err)
	}
	plain, err := recovery.Pack(transport.BackupHead{Format: transport.BackupFormat, ClusterID: m.identity.Cluster.ID, Seeds: []string{loopbackPort(t), addr}},
		snapshot, m.identity.Cluster.Generation)
	if err != nil {
		t.Fatal(err)
	}
	_, err = recovery.Restore(t.Context(), founderConfig(t, t.TempDir(), loopbackPort(t)), &transport.Backup{State: plain}, recovery.How{})
	if !errors.Is(err, task.ErrConflict) || !strings.Contains(err.Error(), addr) {
		t.Errorf("got %v, want a conflict that names %s", err, addr)
	}
}
