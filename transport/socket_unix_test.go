//go:build unix

package transport_test

import (
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// A user must not connect to another user's node, or to a socket in a folder that another user created. The test needs a second user, so it
// runs itself as nobody.
func TestSocketOfAnotherUser(t *testing.T) {
	tier.Medium(t)
	if path := os.Getenv("LANJOBS_TEST_SOCKET"); path != "" {
		_, err := transport.DialSocket(t.Context(), path)
		if !errors.Is(err, transport.ErrSocketPermission) {
			t.Errorf("dial %s: %v, want ErrSocketPermission", path, err)
		}
		return
	}
	if os.Getuid() != 0 {
		t.Skip("needs root to become another user")
	}
	public, err := os.MkdirTemp("/tmp", "lj")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(public)
	closed, open := filepath.Join(public, "closed"), filepath.Join(public, "open")
	for dir, mode := range map[string]os.FileMode{public: 0o755, closed: 0o700, open: 0o755} {
		if err := os.MkdirAll(dir, mode); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(dir, mode); err != nil {
			t.Fatal(err)
		}
	}
	binary := filepath.Join(public, "test")
	self, err := os.ReadFile(os.Args[0])
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(binary, self, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{closed, open} {
		apiNode(t, dir, answers200)
		if err := os.Chmod(transport.SocketPath(dir), 0o666); err != nil { // an attacker would let everybody connect to the socket
			t.Fatal(err)
		}
		cmd := exec.Command(binary, "-test.run=^TestSocketOfAnotherUser$", "-test.v")
		cmd.Dir = public
		cmd.Env = append(os.Environ(), "LANJOBS_TEST_SOCKET="+transport.SocketPath(dir))
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS") {
			t.Errorf("%s: %v\n%s", dir, err, out)
		}
	}
}

// The socket stays in TMPDIR as long as the system accepts that path, because older versions look for it there.
func TestSocketLeavesOnlyATMPDIRThatIsTooLong(t *testing.T) {
	data, top := filepath.Join(t.TempDir(), strings.Repeat("long", 30)), shortTMPDIR(t)
	name := strings.TrimPrefix(transport.SocketPath(data), top)
	for length := 100; length <= 110; length++ {
		tmp := filepath.Join(top, strings.Repeat("t", length-len(top+"/"+name)))
		t.Setenv("TMPDIR", tmp)
		want := tmp + name
		if err := os.MkdirAll(filepath.Dir(want), 0o700); err != nil {
			t.Fatal(err)
		}
		if ln, err := net.Listen("unix", want); err == nil {
			_ = ln.Close()
		} else {
			want = "/tmp" + name
		}
		if got := transport.SocketPath(data); got != want {
			t.Errorf("%d bytes: %s, want %s", length, got, want)
		}
		ln, err := transport.ListenSocket(t.Context(), data)
		if err != nil {
			t.Fatal(err)
		}
		_ = ln.Close()
	}
}

func TestRootRefusesATemporarySocketFolderOfAnotherUser(t *testing.T) {
	tier.Medium(t)
	if os.Getuid() != 0 {
		t.Skip("needs root to become another user")
	}
	own := t.TempDir()
	data := filepath.Join(own, strings.Repeat("long", 30))
	for kind, create := range map[string]func(string) error{
		"folder": func(path string) error { return os.Mkdir(path, 0o700) },
		"link":   func(path string) error { return os.Symlink(own, path) },
	} {
		shortTMPDIR(t)
		socket := transport.SocketPath(data)
		if err := errors.Join(create(filepath.Dir(socket)), os.Lchown(filepath.Dir(socket), 65534, 65534)); err != nil {
			t.Fatal(err)
		}
		if _, err := transport.ListenSocket(t.Context(), data); !errors.Is(err, transport.ErrSocketPermission) {
			t.Errorf("listen in a %s: %v", kind, err)
		}
		if _, err := transport.DialSocket(t.Context(), socket); !errors.Is(err, transport.ErrSocketPermission) {
			t.Errorf("dial in a %s: %v", kind, err)
		}
	}
}

// shortTMPDIR makes a new folder with a short path the place for temporary sockets.
func shortTMPDIR(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("/tmp", "lj")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	t.Setenv("XDG_RUNTIME_DIR", "")
	t.Setenv("TMPDIR", dir)
	return dir
}
