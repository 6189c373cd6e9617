package network

import (
	"log/slog"
	"testing"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// A machine without a copy of the ledger learns from others who was removed, and takes the new key.
func TestANewKeyShutsRemovedMachinesOut(t *testing.T) {
	var out []task.NodeID
	used, saved := "", ""
	k := &keyUpdater{log: slog.New(slog.DiscardHandler), disconnect: func(id task.NodeID) { out = append(out, id) },
		use: func(key []byte) error { used = string(key); return nil }, save: func(key []byte) error { saved = string(key); return nil }}
	answer := &transport.HistoryReply{Gone: []task.NodeID{"sold"}, Cluster: identity.ClusterInfo{GossipKey: []byte("new")}}
	k.take(answer)
	k.take(answer)
	if len(out) != 1 || !k.removed("sold") || k.removed("kept") {
		t.Errorf("shut out %v", out)
	}
	if used != "new" || saved != "new" {
		t.Errorf("key in use %q, saved %q", used, saved)
	}
}
