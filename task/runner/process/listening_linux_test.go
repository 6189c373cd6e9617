package process

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

// holder starts a process that has some sockets, and closes the test's own descriptors of them.
func holder(t *testing.T, sockets ...*os.File) []Info {
	t.Helper()
	cmd := exec.Command("sleep", "600")
	cmd.ExtraFiles = sockets
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	for _, socket := range sockets {
		_ = socket.Close()
	}
	return []Info{{PID: cmd.Process.Pid}}
}

func TestOnlyAServerWithoutConnectionsOnlyListens(t *testing.T) {
	fileOf := func(socket interface{ Close() error }, err error) *os.File {
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = socket.Close() })
		file, err := socket.(interface{ File() (*os.File, error) }).File()
		if err != nil {
			t.Fatal(err)
		}
		return file
	}
	addresses := map[string]func() string{
		"tcp":  func() string { return "127.0.0.1:0" },
		"unix": func() string { return "@" + filepath.Base(filepath.Dir(t.TempDir())) + filepath.Base(t.TempDir()) },
	}
	listener := func(network string) *os.File { return fileOf(net.Listen(network, addresses[network]())) }
	client := func(network string) *os.File {
		server, err := net.Listen(network, addresses[network]())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = server.Close() })
		file := fileOf(net.Dial(network, server.Addr().String()))
		accepted, err := server.Accept()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = accepted.Close() })
		return file
	}
	pair := func() []*os.File {
		fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
		if err != nil {
			t.Fatal(err)
		}
		return []*os.File{os.NewFile(uintptr(fds[0]), "one"), os.NewFile(uintptr(fds[1]), "other")}
	}
	result, err := os.Create(filepath.Join(t.TempDir(), "result"))
	if err != nil {
		t.Fatal(err)
	}

	for name, c := range map[string]struct {
		sockets []*os.File
		want    bool
	}{
		"no socket":              {nil, false},
		"a TCP server":           {[]*os.File{listener("tcp")}, true},
		"a Unix server":          {[]*os.File{listener("unix")}, true},
		"a server with a pair":   {append(pair(), listener("tcp")), true},
		"a server that writes":   {[]*os.File{listener("tcp"), result}, false},
		"a pair alone":           {pair(), false},
		"a server with a client": {[]*os.File{listener("unix"), client("tcp")}, false},
		"UDP alone":              {[]*os.File{fileOf(net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}))}, false},
	} {
		if got := onlyListens(holder(t, c.sockets...)); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
