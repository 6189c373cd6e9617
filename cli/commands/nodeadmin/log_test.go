package nodeadmin

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/cli/localnode/host"
)

// TestNodeLogStaysSmall: the log and its predecessor stay below their limit. The newest lines are kept, and so is the text of a crash.
func TestNodeLogStaysSmall(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, host.LogName)
	fileSize := func(name string) int64 {
		info, err := os.Stat(name)
		if err != nil {
			t.Fatal(err)
		}
		return info.Size()
	}
	open := func() *os.File {
		f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = f.Close() })
		return f
	}
	stderr := open()
	log, ok := boundLog(stderr, dir).(*nodeLog)
	if !ok {
		t.Fatal("the log of a node in the background has no bound")
	}
	log.max = 1000
	for n := range 500 {
		if _, err := fmt.Fprintf(log, "line %d\n", n); err != nil {
			t.Fatal(err)
		}
		if size := fileSize(path); size > log.max {
			t.Fatalf("after line %d the log has %d bytes", n, size)
		}
	}
	if size := fileSize(path + ".1"); size == 0 || size > log.max {
		t.Errorf("the old log has %d bytes", size)
	}
	if _, err := io.WriteString(stderr, "panic: boom\n"); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if err != nil || !strings.Contains(string(text), "line 499\npanic: boom\n") || strings.ContainsRune(string(text), 0) {
		t.Errorf("the log is %q, %v", text, err)
	}
	if elsewhere := boundLog(os.Stdout, dir); elsewhere != io.Writer(os.Stdout) {
		t.Error("what leads elsewhere is written to the node's log")
	}
}
