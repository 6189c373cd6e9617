package callers

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

const (
	testNode = "node-a"
	// callerVariable makes the test program a caller with this data folder. A process does not see its own locks.
	callerVariable = "TEST_CALLER_DATA_DIR"
)

func TestMain(m *testing.M) {
	dataDir := os.Getenv(callerVariable)
	if dataDir == "" {
		os.Exit(m.Run())
	}
	file, err := Open(dataDir, testNode)
	if err != nil {
		panic(err)
	}
	id, err := file.Lock()
	if err != nil {
		panic(err)
	}
	fmt.Println(id)
	_, _ = io.Copy(io.Discard, os.Stdin) // until the test has ended
	file.Close()
}

// startCaller returns the job of a process that holds a lock.
func startCaller(t *testing.T, dataDir string) (job apitype.TiedJob, kill func()) {
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), callerVariable+"="+dataDir)
	if _, err := cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	kill = func() {
		_ = cmd.Process.Kill() // it may have been killed before
		_ = cmd.Wait()
	}
	t.Cleanup(kill)
	id, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatalf("the caller has printed no request id: %v", err)
	}
	return apitype.TiedJob{Caller: task.RequestID(strings.TrimSpace(id))}, kill
}

func createAndOpen(t *testing.T, dataDir string, node task.NodeID) *File {
	if err := create(dataDir); err != nil {
		t.Fatal(err)
	}
	file, err := Open(dataDir, node)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	return file
}

func TestOnlyTheJobOfAKilledCallerIsAnOrphan(t *testing.T) {
	dataDir := t.TempDir()
	file := createAndOpen(t, dataDir, testNode)
	killed, kill := startCaller(t, dataDir)
	living, _ := startCaller(t, dataDir)
	if file.IsOrphan(killed) {
		t.Error("got an orphan before the kill, want none")
	}
	kill()
	file.Close()
	file = createAndOpen(t, dataDir, testNode) // as after a restart of the node
	// Windows releases the locks of a killed process a moment later.
	for deadline := time.Now().Add(time.Minute); !file.IsOrphan(killed); {
		if time.Now().After(deadline) {
			t.Fatal("got no orphan for the killed caller, want one")
		}
	}
	if file.IsOrphan(living) {
		t.Error("got an orphan for the living caller, want none")
	}
}

func TestAnotherFileOrNodeFindsNoOrphan(t *testing.T) {
	dataDir, copied := t.TempDir(), t.TempDir()
	createAndOpen(t, dataDir, testNode)
	job, kill := startCaller(t, dataDir)
	if createAndOpen(t, copied, testNode).IsOrphan(job) {
		t.Errorf("got an orphan from a copy of %s, want none", filepath.Join(dataDir, fileName))
	}
	kill()
	if createAndOpen(t, dataDir, "node-b").IsOrphan(job) {
		t.Error("got an orphan from another node with a clone of the disk, want none")
	}
}
