package recovery

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/files/filestore"
	"lanjobs/node/machine/local"
	"lanjobs/task"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/task/text/names"
	"lanjobs/transport"
)

func TestMachineCalledNodeTakesItsOwnPlaceInARestore(t *testing.T) {
	const host = "办公室"
	s := backedUp(t)
	s.ApplyEntry(41, &fsm.Entry{Commands: []fsm.Command{&fsm.AdmitNode{Node: "office", Name: "node"}}})
	plain, err := Pack(transport.BackupHead{Format: transport.BackupFormat, Cluster: "home", ClusterID: s.Cluster.ID}, s.Snapshot(), 1)
	if err != nil {
		t.Fatal(err)
	}
	cfg := local.Config{DataDir: t.TempDir(), Name: names.OfMachine(host), HostName: host, Listen: "127.0.0.1:7420", Version: "0.1.0",
		Log: slog.New(slog.DiscardHandler), Slots: 1, Clock: sysclock.New()}
	v, err := Restore(t.Context(), cfg, &transport.Backup{State: plain}, How{})
	if err != nil || v.Node != "node" {
		t.Errorf("restored as %+v: %v", v, err)
	}
}

func TestRestoreStoresTheFilesOfSchedules(t *testing.T) {
	tier.Slow(t)
	const content, passphrase = "the program", "four words make one"
	tool := task.File{Name: "tool", Mode: 0o755, Size: int64(len(content)), Sum: filestore.SumOfText(content)}
	lost := task.File{Name: "lost", Mode: 0o644, Size: 4, Sum: filestore.SumOfText("lost")}
	s := backedUp(t)
	nightly := submitOf("j1", "name: nightly\nschedule: {every: 1h}\nrun: date\n", lost, tool)
	mustApply(t, s, nightly)
	plain, err := Pack(transport.BackupHead{Format: transport.BackupFormat, Cluster: "home", ClusterID: s.Cluster.ID}, s.Snapshot(), 1)
	if err != nil {
		t.Fatal(err)
	}
	var file bytes.Buffer
	w, err := transport.NewBackupWriter(&file, plain, []byte(passphrase))
	if err != nil || w.Add(lost, strings.NewReader("lo")) || !w.Add(tool, strings.NewReader(content)) || w.Close() != nil {
		t.Fatalf("the backup was not written: %v", err)
	}
	open := func() *transport.Backup {
		sealed, err := transport.ReadBackup(bytes.NewReader(file.Bytes()))
		if err != nil {
			t.Fatal(err)
		}
		backup, err := sealed.Open([]byte(passphrase))
		if err != nil {
			t.Fatal(err)
		}
		return backup
	}
	cfg := local.Config{DataDir: t.TempDir(), Name: "new", Listen: "127.0.0.1:7420", Version: "0.1.0", Log: slog.New(slog.DiscardHandler), Slots: 1, Clock: sysclock.New()}
	v, err := Restore(t.Context(), cfg, open(), How{})
	if err != nil || v.FilesProblem != "" || len(v.MissingFiles) != 1 || strings.Join(v.MissingFiles[0].Files, " ") != lost.Name {
		t.Fatalf("restored %+v, want only %s missing: %v", v, lost.Name, err)
	}
	if got, err := os.ReadFile(filepath.Join(cfg.FilesDir(), string(tool.Sum))); string(got) != content {
		t.Errorf("the store has %q, want %q: %v", got, content, err)
	}
	if v, err := Restore(t.Context(), cfg, open(), How{Replace: true}); err != nil || v.FilesProblem != "" {
		t.Errorf("restored over a node that has the schedule and its file: %+v, %v", v, err)
	}
}
