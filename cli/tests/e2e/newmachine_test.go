//go:build e2e && linux

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"lanjobs/cli/tests/harness"
)

// newcomer is a machine without lanjobs: an empty home folder with a space in its name, and only some programs in PATH.
type newcomer struct {
	*harness.Lab
	name, home, tools, listen string
}

// basicTools are the programs that the line needs besides one that fetches and one that computes sums.
const basicTools = "uname tr mkdir rm chmod df"

// unprivileged is the user of a newcomer if the test runs as root, who would install into /usr/local/bin.
const unprivileged = 65534

// newMachine returns a newcomer with the address 127.0.0.N. A tool is the name of a program, or NAME=PROGRAM.
func newMachine(l *harness.Lab, n int, tools string) *newcomer {
	l.T.Helper()
	name := fmt.Sprintf("new%d", n)
	m := &newcomer{l, name, filepath.Join(l.Dir, name+" home"), filepath.Join(l.Dir, name+"-tools"), fmt.Sprintf("127.0.0.%d:%d", n, l.Port)}
	m.check(os.Chmod(l.Dir, 0o711), os.Mkdir(m.home, 0o700), os.Mkdir(m.tools, 0o755))
	if os.Geteuid() == 0 {
		m.check(os.Chown(m.home, unprivileged, unprivileged))
	}
	for tool := range strings.FieldsSeq(tools) {
		name, program, renamed := strings.Cut(tool, "=")
		if !renamed {
			program = name
		}
		path, err := exec.LookPath(program)
		if err != nil {
			l.T.Skipf("this test needs the program %s", program)
		}
		m.check(os.Symlink(path, filepath.Join(m.tools, name)))
	}
	return m
}

func (m *newcomer) check(errs ...error) {
	m.T.Helper()
	for _, err := range errs {
		if err != nil {
			m.T.Fatal(err)
		}
	}
}

// claims makes uname name another CPU.
func (m *newcomer) claims(processor string) {
	uname := filepath.Join(m.tools, "uname")
	m.check(os.Remove(uname), os.WriteFile(uname, []byte("#!/bin/sh\n[ $1 = -s ] && echo Linux || echo "+processor+"\n"), 0o755))
}

// paste gives a line to a login shell, as sshd does: without a terminal. A proxy is set, at which nothing listens.
func (m *newcomer) paste(shell, line string, code int, words ...string) {
	m.T.Helper()
	ctx, cancel := context.WithTimeout(m.T.Context(), 2*harness.Patience)
	defer cancel()
	program, err := os.Readlink(filepath.Join(m.tools, shell)) // pwsh may be a script that looks beside itself
	m.check(err)
	cmd := exec.CommandContext(ctx, program, "-c", line+" --node-name "+m.name+" --listen "+m.listen)
	cmd.Args[0] = shell // busybox goes by this name
	proxy := fmt.Sprintf("http://127.0.0.254:%d", m.Port)
	cmd.Dir, cmd.SysProcAttr = m.home, &syscall.SysProcAttr{Setsid: true}
	cmd.Env = []string{"HOME=" + m.home, "PATH=" + m.tools, "LANG=C.UTF-8", "NO_COLOR=1", "LANJOBS_NODES_DIR=" + m.home, "http_proxy=" + proxy, "ALL_PROXY=" + proxy,
		"POWERSHELL_TELEMETRY_OPTOUT=1", "POWERSHELL_UPDATECHECK=Off", harness.TempoSetting()}
	if os.Geteuid() == 0 {
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: unprivileged, Gid: unprivileged}
	}
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		m.T.Fatal(err)
	}
	_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGHUP) // the session ends; usually nothing is left in it
	if got := cmd.ProcessState.ExitCode(); got != code {
		m.T.Fatalf("%s on %s: exit %d, want %d\n%s", shell, m.name, got, code, out)
	}
	for _, w := range words {
		if !bytes.Contains(out, []byte(w)) {
			m.T.Errorf("%s on %s: %q is missing in:\n%s", shell, m.name, w, out)
		}
	}
}

func (m *newcomer) program() string { return filepath.Join(m.home, ".local", "bin", "lanjobs") }

// hasNothing checks that no file or folder of lanjobs is in the home folder.
func (m *newcomer) hasNothing() {
	m.T.Helper()
	m.check(fs.WalkDir(os.DirFS(m.home), ".", func(path string, _ fs.DirEntry, err error) error {
		if strings.Contains(path, "lanjobs") || path == ".local/bin" {
			m.T.Errorf("%s is left in the home folder", path)
		}
		return err
	}))
}

// works checks that the machine runs a job with its installed program, and that no download is left.
func (m *newcomer) works() {
	m.T.Helper()
	if out := m.Must(m.Nodes[0], "run", "--on", m.name, "--", "/bin/sh", "-c", "echo $HOME"); !strings.Contains(out, m.home) {
		m.T.Errorf("the job on %s has printed %q", m.name, out)
	}
	for _, p := range m.Processes(m.home) {
		if p.Words[0] != m.program() && strings.Contains(p.Words[0], "lanjobs") {
			m.T.Errorf("%q does not run the installed program", p.Words)
		}
	}
	if left, _ := filepath.Glob(filepath.Join(m.home, ".lanjobs-*")); len(left) > 0 {
		m.T.Errorf("left behind: %q", left)
	}
}

// tap stands between a newcomer and a member. It records what the newcomer sends, and can spoil one of the answers.
type tap struct {
	addr string

	mu      sync.Mutex
	heard   []byte
	request string // the answer is spoiled if the request contains this text
	spoil   func(answer []byte) []byte
}

func newTap(l *harness.Lab, member string) *tap {
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		l.T.Fatal(err)
	}
	l.T.Cleanup(func() { _ = port.Close() })
	r := &tap{addr: port.Addr().String()}
	go func() {
		for {
			conn, err := port.Accept()
			if err != nil {
				return
			}
			go r.pass(conn, member)
		}
	}()
	return r
}

func (r *tap) Write(b []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.heard = append(r.heard, b...)
	return len(b), nil
}

func (r *tap) hasHeard(text string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return bytes.Contains(r.heard, []byte(text))
}

func (r *tap) spoils(request string, spoil func([]byte) []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.request, r.spoil = request, spoil
}

func (r *tap) pass(conn net.Conn, member string) {
	defer conn.Close()
	onward, err := net.Dial("tcp", member)
	if err != nil {
		return
	}
	defer onward.Close()
	from, first := io.TeeReader(conn, r), make([]byte, 4096)
	n, _ := from.Read(first)
	go func() { _, _ = io.Copy(onward, io.MultiReader(bytes.NewReader(first[:n]), from)) }()
	r.mu.Lock()
	request, spoil := r.request, r.spoil
	r.mu.Unlock()
	if spoil == nil || !bytes.Contains(first[:n], []byte(request)) {
		_, _ = io.Copy(conn, onward)
		return
	}
	answer, _ := io.ReadAll(onward)
	_, _ = conn.Write(spoil(answer))
}
