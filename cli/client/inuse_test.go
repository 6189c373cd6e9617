package client

import (
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/node/machine/local"
	"lanjobs/transport"
)

func TestNodeWithoutItsSocketYetIsNotCalledStopped(t *testing.T) {
	reach := &Reach{Folder: t.TempDir(), Machine: &Machine{DataDir: func() string { return "" }}}
	store, err := local.Open(reach.Folder)
	if err != nil {
		t.Fatal(err)
	}
	whileLocked := reach.Explain(transport.ErrNoNode)
	if err := store.Close(); err != nil {
		t.Fatal(err)
	}
	afterwards := reach.Explain(transport.ErrNoNode)

	if !strings.Contains(whileLocked.Error(), "starting") || exit.Code(whileLocked) != exit.NoNode {
		t.Errorf("while the folder is locked: %v", whileLocked)
	}
	if strings.Contains(afterwards.Error(), "starting") {
		t.Errorf("afterwards: %v", afterwards)
	}
}
