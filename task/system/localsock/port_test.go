package localsock

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func listening(t *testing.T) *portListener {
	t.Helper()
	l, err := listenOnPort(filepath.Join(t.TempDir(), "socket"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l.(*portListener)
}

func TestOnlyAReaderOfTheFileGetsIn(t *testing.T) {
	l := listening(t)
	connect := func() net.Conn {
		conn, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		return conn
	}
	connect() // stays silent
	stranger := connect()
	if err := send(stranger, strings.Repeat("A", len(l.file.Greeting))); err != nil {
		t.Fatal(err)
	}
	if n, err := stranger.Read(make([]byte, 1)); n > 0 || err == nil {
		t.Errorf("a wrong secret got an answer: %d bytes, %v", n, err)
	}
	owner, err := dialPort(t.Context(), l.path)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(send(owner, "from the owner"), owner.Close()); err != nil {
		t.Fatal(err)
	}
	first, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	if got, err := io.ReadAll(first); string(got) != "from the owner\n" || err != nil {
		t.Errorf("the first accepted connection says %q, %v", got, err)
	}
}

func TestAnotherProgramOnThePortIsNoListener(t *testing.T) {
	other := listening(t)
	stale := other.file
	stale.Answer = strings.Repeat("A", len(stale.Answer))
	text, _ := json.Marshal(stale)
	for name, text := range map[string][]byte{"a wrong answer": text, "half a file": text[:10], "an empty file": nil} {
		path := filepath.Join(t.TempDir(), "socket")
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := dialPort(t.Context(), path); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestCloseEndsAcceptAndRemovesTheFile(t *testing.T) {
	l := listening(t)
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("accept: %v", err)
	}
	if _, err := dialPort(t.Context(), l.path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("dial: %v", err)
	}
}
