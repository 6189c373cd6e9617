package runner

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/folders/datadir"
	"lanjobs/task/runner/cgroup"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
	"lanjobs/task/system/fileop"
	"lanjobs/task/system/localsock"
	"lanjobs/task/system/reading"
)

// guards starts guard processes and connects to them. It does not know which attempts they run.
type guards struct {
	cfg      *Config
	groups   cgroup.Base // where guard processes create their control groups
	rights   *taskRights
	starting sync.Mutex // lets only one guard process start at a time; locked before Runner.mu
}

// build returns an id of the lanjobs binary, made from its size and modification time. A new binary gets a new guard process,
// and so do new rights.
func (g *guards) build() string {
	info, err := os.Stat(g.cfg.Exe)
	if err != nil {
		return "unknown"
	}
	return fmt.Sprintf("%x-%x", info.Size(), info.ModTime().UnixNano()) + g.rights.mark()
}

// start starts a guard process that outlives the node. It returns the guard's id when the guard accepts connections. Of kind it
// reads Build and Single.
func (g *guards) start(kind guard.Config) (string, error) {
	return g.rights.startGuard(kind, g.startWith)
}

// startWith starts a guard process that outlives the node, and returns its id. restrict takes rights away from the process before it
// starts.
func (g *guards) startWith(kind guard.Config, restrict func(*exec.Cmd)) (string, error) {
	var b [4]byte
	_, _ = rand.Read(b[:]) // rand.Read never fails
	id := fmt.Sprintf("%x", b)
	logFile, err := os.OpenFile(filepath.Join(files.GuardDir(g.cfg.Dir), id+".log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return "", err
	}
	defer logFile.Close()
	ready, stdout, err := os.Pipe()
	if err != nil {
		return "", err
	}
	defer ready.Close()
	c := guard.Config{Dir: g.cfg.Dir, Id: id, Build: kind.Build, Single: kind.Single, Socket: g.socket(id), Idle: g.cfg.GuardIdle, Cgroups: !g.cfg.NoCgroups, LowPriority: !g.cfg.NormalPriority,
		CgroupBase: g.groups.Dir, EndsWithNode: g.cfg.TasksEndWithNode}
	cmd := exec.Command(g.cfg.Exe, append([]string{guard.Command}, c.Args()...)...)
	cmd.Stdout = stdout
	cmd.Stderr = logFile
	cmd.SysProcAttr = detached()
	restrict(cmd)
	err = reading.Process.Start("the guard", cmd)
	_ = stdout.Close()
	if err != nil {
		_ = fileop.Remove(logFile.Name()) // the guard process has written nothing to its log
		return "", err
	}
	// Reap the guard process when it exits. Close does not wait for this goroutine, because the guard outlives the node.
	go func() {
		if cmd.Wait() == nil && kind.Single {
			removeIfEmpty(logFile.Name()) // each run of a schedule would leave one
		}
	}()
	if err := ready.SetReadDeadline(g.cfg.Clock.Wall().Add(guard.StartTimeout)); err != nil && !errors.Is(err, os.ErrNoDeadline) {
		return "", err
	}
	if line, err := bufio.NewReader(ready).ReadString('\n'); err != nil || line != "ready\n" {
		if errors.Is(err, io.EOF) {
			return "", fmt.Errorf("the guard process, which supervises tasks, did not start; its log is %s", logFile.Name())
		}
		_ = cmd.Process.Kill()
		return "", fmt.Errorf("the guard process, which supervises tasks, was not ready after %s; its log is %s", guard.StartTimeout, logFile.Name())
	}
	return id, nil
}

func removeIfEmpty(path string) {
	if info, err := os.Stat(path); err == nil && info.Size() == 0 {
		_ = fileop.Remove(path) // the next start of the node tries again
	}
}

func (g *guards) socket(id string) string { return filepath.Join(g.cfg.sockets, "g-"+id) }

// connect connects to a guard and returns the attempts that it has. It kills a guard that accepts the connection but does not answer
// within the timeout.
func (g *guards) connect(id string, timeout time.Duration) (l *link, held []*guard.Message, err error) {
	conn, err := localsock.Dial(context.Background(), g.socket(id))
	if err != nil {
		return nil, nil, err
	}
	l = &link{hello: guard.Hello{Pid: peerPid(conn)}, out: guard.NewOutbox(conn), in: bufio.NewReaderSize(conn, 64<<10)}
	for err == nil {
		_ = conn.SetReadDeadline(g.cfg.Clock.Wall().Add(timeout)) // fails only on a closed connection
		var m *guard.Message
		switch m, err = guard.ReadFrame(l.in); { // ignore OpExit messages: the list of attempts also says which have ended
		case err != nil:
		case m.Hello != nil:
			l.hello = *m.Hello
			err = l.out.Send(&guard.Message{Op: guard.OpList})
		case l.hello.ID == "":
			err = errors.New("the socket does not belong to a lanjobs guard process")
		case m.Op == guard.OpHeld:
			held = append(held, m)
		case m.Op == guard.OpListed:
			return l, held, conn.SetReadDeadline(time.Time{})
		}
	}
	_ = conn.Close()
	g.kill(l.hello.Pid)
	return nil, nil, err
}

// leave tells a guard process that the node is disconnecting on purpose. The guard keeps running while it has tasks.
func (g *guards) leave(l *link) {
	_ = l.out.Send(&guard.Message{Op: guard.OpBye})
	l.out.Finish(g.cfg.Clock.Wall().Add(time.Second))
}

// link is the node's connection to one guard process.
type link struct {
	hello guard.Hello
	out   *guard.Outbox
	in    *bufio.Reader
	// killTimerAt is when the kernel kills the guard unless it gets to run (package killtimer); 0 for never. Runner.mu protects it.
	killTimerAt task.Boot
}

// killTimerHasFired reports whether a guard that is found dead now was killed by its kill timer. l may be nil.
// The caller holds Runner.mu.
func (l *link) killTimerHasFired(now task.Boot) bool {
	return l != nil && l.killTimerAt != 0 && now >= l.killTimerAt
}

// helloTimeout is how long a guard may take for each message while the node reconnects. It is short, because a guard that hangs does
// not enforce the deadlines of its tasks.
const helloTimeout = 3 * time.Second

// known returns the ids of all guard processes, running or dead, that have a journal file.
func (g *guards) known() (ids []string, err error) {
	entries, err := os.ReadDir(files.GuardDir(g.cfg.Dir))
	for _, e := range entries {
		if id, ok := strings.CutSuffix(e.Name(), ".journal"); ok && datadir.Guards.Has(e.Name()) {
			ids = append(ids, id)
		}
	}
	return ids, err
}
