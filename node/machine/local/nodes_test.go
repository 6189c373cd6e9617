package local

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
)

// A node is listed while it runs, but not after it has stopped or crashed.
func TestRunningNodesAreFound(t *testing.T) {
	folder := t.TempDir()
	t.Setenv("LANJOBS_NODES_DIR", folder)
	dir := t.TempDir()
	leave, err := Announce(Node{Name: "mini", DataDir: dir})
	if err != nil {
		t.Fatal(err)
	}
	all := Nodes()
	if len(all) != 1 || all[0].Name != "mini" || all[0].DataDir != dir || all[0].Owner == "" || all[0].Cluster != "" || all[0].Address != "" {
		t.Fatalf("%+v", all)
	}
	text, err := json.Marshal(all[0])
	if err != nil {
		t.Fatal(err)
	}
	if err := leave(); err != nil {
		t.Fatal(err)
	}
	if all := Nodes(); len(all) != 0 {
		t.Fatalf("it has ended: %+v", all)
	}
	crashed := filepath.Join(folder, entryPrefix+"crashed")
	if err := os.WriteFile(crashed, text, 0o644); err != nil {
		t.Fatal(err)
	}
	if all := Nodes(); len(all) != 0 {
		t.Fatalf("nobody holds its lock: %+v", all)
	}
	leave, err = announceIn(folder, Node{Name: "next", DataDir: dir})
	if err != nil {
		t.Fatal(err)
	}
	defer leave()
	if _, err := os.Lstat(crashed); err == nil {
		t.Error("the next start has not removed what a crash left")
	}
}

// Entry files are validated, because any user can write them and people paste their content into a shell.
func TestNodeAnnouncementsAreValidated(t *testing.T) {
	folder, dir := t.TempDir(), t.TempDir()
	for _, n := range []Node{
		{Name: "Mini 1", DataDir: dir}, {Name: "mini", DataDir: "data"}, {Name: "mini", DataDir: dir + "/$(reboot)"}, {Name: "mini", DataDir: dir + "\x1b[2J"},
		{Name: "mini", DataDir: dir, Cluster: "a b"}, {Name: "mini", DataDir: dir, Address: "x; reboot"},
	} {
		leave, err := announceIn(folder, n)
		if err != nil {
			t.Fatal(err)
		}
		if all := nodesIn(folder, os.Remove); len(all) != 0 {
			t.Errorf("believed: %+v", all)
		}
		if err := leave(); err != nil {
			t.Fatal(err)
		}
	}
}
