package api

import (
	"context"
	"testing"

	"lanjobs/node/files/filestore"
	"lanjobs/node/files/transfer"
	"lanjobs/task"
	"lanjobs/transport"
)

// lonelyFiles returns a real file service for a machine without peers. The end-to-end tests cover transfers between machines.
func lonelyFiles(t testing.TB) Files {
	files, err := transfer.Open(transfer.Config{Self: "n1", Store: filestore.Config{Dir: t.TempDir()}, Clock: newClock(),
		Leader: func(context.Context, transport.Method, any, any) error { return nil },
		Others: func() []task.NodeID { return nil }, Name: func(task.NodeID) string { return "mini-1" }})
	if err != nil {
		t.Fatal(err)
	}
	return files
}
