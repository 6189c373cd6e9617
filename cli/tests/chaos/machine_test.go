//go:build e2e && linux

package chaos

import (
	"bytes"
	"context"
	"crypto/rand"
	byteorder "encoding/binary" // binary is the program
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"lanjobs/cli/tests/chaos/chaostest"
	"lanjobs/cli/tests/harness"
	"lanjobs/transport"
)

// computer is a member with all that a fault can hit: besides its network namespace a disk, a wall clock, a boot clock, and a control group
// with all its processes.
type computer struct {
	*harness.Member
	net   *harness.Network
	enter []string // runs a command in its network namespace
	tools string   // a folder at the start of its PATH
	group string
	limit []string // runs a command within its memory limit, if it has one
	image string   // the file with its disk
	addr  netip.Addr
}

const diskSize = "400M"

// newComputer adds a computer that is switched on. disks is a folder in memory.
func newComputer(w *harness.Network, name, disks string) *computer {
	l := w.Lab
	c := &computer{Member: w.Host(name), net: w, image: filepath.Join(disks, name)}
	c.enter, c.tools, c.addr = c.Wrap, c.Dir+".bin", w.Addr(w.Hosts)
	if w.Hosts%2 == 0 || name == chaostest.SmallMachine { // ip netns exec hides the control groups from a node, and nsenter does not
		c.enter = []string{"nsenter", "--net=/run/netns/" + c.Space}
	}
	groups := "/sys/fs/cgroup/unified"
	if _, err := os.Stat(groups); err != nil {
		groups = filepath.Dir(groups)
	}
	c.group = filepath.Join(groups, c.Space)
	l.T.Cleanup(c.discard)
	c.check(os.Mkdir(c.group, 0o755), os.Mkdir(filepath.Join(c.group, "lanjobs-node"), 0o755), os.Mkdir(c.Dir, 0o700), os.Mkdir(c.tools, 0o700),
		os.WriteFile(c.clockFile(), make([]byte, 16), 0o600))
	w.Must("mkfs.ext4", "-q", "-b", "4096", "-m", "0", "-N", "16384", "-J", "size=8", c.image, diskSize)
	if name == chaostest.SmallMachine {
		memory, err := l.LimitMemory(c.Space, chaostest.SmallMiB)
		if err != nil {
			l.T.Fatalf("make chaos needs the memory controller of cgroup v1 or v2: %v", err)
		}
		c.limit = memory.Enter()
	}
	c.boot(time.Duration(w.Hosts) * 1000 * time.Hour)
	return c
}

func (c *computer) check(errs ...error) {
	c.Lab.T.Helper()
	if err := errors.Join(errs...); err != nil {
		c.Lab.T.Fatalf("%s: %v", c.Name, err)
	}
}

// boot mounts the disk and connects the network. The next node gets a new boot id, and a boot clock that begins at uptime.
func (c *computer) boot(uptime time.Duration) {
	if c.limit != nil { // the disk is in memory, which would count toward the limit of the first process that writes to it
		c.net.Must("fallocate", "-l", diskSize, c.image)
	}
	c.net.Must("mount", "-o", "loop", c.image, c.Dir)
	c.link("up")
	var now unix.Timespec
	id := c.Dir + ".boot"
	c.check(os.Chmod(c.Dir, 0o700), unix.ClockGettime(unix.CLOCK_BOOTTIME, &now), os.WriteFile(id, []byte(rand.Text()), 0o600))
	c.Wrap = slices.Concat(
		harness.EnterGroup(filepath.Join(c.group, "lanjobs-node")),
		c.limit,
		c.enter,
		[]string{"unshare", "--mount", "--time", "--boottime", fmt.Sprint(int64(uptime.Seconds()) - int64(now.Sec))},
		[]string{"sh", "-ec", `mount --bind "$0" /proc/sys/kernel/random/boot_id; exec "$@"`, id},
		[]string{"env", "PATH=" + c.tools + ":" + os.Getenv("PATH"), "WRONG_CLOCK=" + c.clockFile()})
}

func (c *computer) link(state string) {
	c.net.Must("ip", "-n", c.net.Space("lan"), "link", "set", "v"+c.Name, state)
}

// losePower ends all processes at once. No other machine hears that their connections are closed.
func (c *computer) losePower() {
	c.link("down")
	c.control("cgroup.kill", "1")
}

// loseUnsynced follows losePower. It takes the disk away without writing what waits in memory, so the next boot replays the journal.
func (c *computer) loseUnsynced() {
	const shutdown, noFlush = 0x8004587d, 2 // EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH
	c.Lab.WaitFor(harness.Patience, "the processes of "+c.Name+" are dead", func() bool {
		c.control("cgroup.kill", "1") // a node that was just started may have entered the group late
		return len(c.processes()) == 0 && c.ended()
	})
	root, err := os.Open(c.Dir)
	c.check(err)
	c.check(unix.IoctlSetPointerInt(int(root.Fd()), shutdown, noFlush), root.Close(), syscall.Unmount(c.Dir, syscall.MNT_DETACH))
	// Other mount namespaces keep the dead file system open, and mounting the same file again would bring it back.
	c.net.Must("cp", "--sparse=always", c.image, c.image+"+")
	c.check(os.Remove(c.image))
	c.image += "+"
}

// discard removes the processes, the disk and the control groups, in whatever state a fault has left them.
func (c *computer) discard() {
	_ = os.WriteFile(filepath.Join(c.group, "cgroup.kill"), []byte("1"), 0)
	for end := time.Now().Add(harness.Patience); len(c.processes()) > 0 && time.Now().Before(end); {
		harness.Pause(20 * time.Millisecond)
	}
	_ = syscall.Unmount(c.Dir, syscall.MNT_DETACH)
	for _, group := range slices.Backward(harness.GroupsIn(c.group)) {
		for try := 0; errors.Is(syscall.Rmdir(group), syscall.EBUSY) && try < 100; try++ { // a process may still be on its way out
			harness.Pause(20 * time.Millisecond)
		}
	}
}

func (c *computer) control(file, value string) {
	c.check(os.WriteFile(filepath.Join(c.group, file), []byte(value), 0))
}

// processRole says what a process of a computer belongs to.
type processRole int

const (
	ofNode processRole = iota // also its launcher
	ofGuard
	ofWatcher
	ofTask
)

// processes returns the processes with one of the roles, or all.
func (c *computer) processes(roles ...processRole) (found []harness.Process) {
	for _, group := range harness.GroupsIn(c.group) {
		for _, pid := range harness.GroupPIDs(group) {
			line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
			p, role := harness.Process{PID: pid, Words: strings.Split(strings.TrimRight(string(line), "\x00"), "\x00")}, ofTask
			if slices.Contains(p.Words, "task-watcher") || strings.HasPrefix(p.Words[0], "/proc/self/fd/") {
				role = ofWatcher
			} else if slices.Contains(p.Words[1:], "guard") {
				role = ofGuard
			} else if slices.Contains(p.Words, "--data-dir") {
				role = ofNode
			}
			if len(roles) == 0 || slices.Contains(roles, role) {
				found = append(found, p)
			}
		}
	}
	return found
}

// send sends a signal to all processes with one of the roles, and returns their ids.
func (c *computer) send(sig syscall.Signal, roles ...processRole) (pids []int) {
	for _, p := range c.processes(roles...) {
		pids = append(pids, p.PID)
	}
	c.Lab.Signal(sig, pids...)
	return pids
}

// ended reports whether the command that was started last has ended, or none was started.
func (c *computer) ended() bool {
	c.Mu.Lock()
	defer c.Mu.Unlock()
	select {
	case <-c.Gone:
		return true
	default:
		return c.Cmd == nil
	}
}

// clockFile returns the file that testdata/wrongclock.go reads.
func (c *computer) clockFile() string { return c.Dir + ".clock" }

// setClock puts the wall clock ahead of the true time.
func (c *computer) setClock(ahead time.Duration) {
	f, err := os.OpenFile(c.clockFile(), os.O_WRONLY, 0)
	c.check(err)
	c.check(byteorder.Write(f, byteorder.NativeEndian, [2]int64{int64(ahead.Seconds()), 0}), f.Close())
}

// readWrongClock reports whether the node has read a wrong time since setClock.
func (c *computer) readWrongClock() bool {
	content, err := os.ReadFile(c.clockFile())
	c.check(err)
	return byteorder.NativeEndian.Uint64(content[8:]) > 0
}

// fill fills the disk to its last block, and returns a function that frees the space.
func (c *computer) fill() (free func()) {
	f, err := os.Create(filepath.Join(c.Dir, "ballast"))
	c.check(err)
	if err := unix.Fallocate(int(f.Fd()), 0, 0, 1<<30); !errors.Is(err, syscall.ENOSPC) { // takes all that it can get, without writing
		c.check(fmt.Errorf("the disk is not full: %w", err))
	}
	c.check(f.Close())
	remove := c.FillDisk()
	return func() {
		remove()
		c.net.Must("sync", c.Dir) // or a power cut would bring the file back
	}
}

// apiCall is a request to the API.
type apiCall struct {
	method, path string
	contentType  string
	id           string // makes it safe to repeat
	body         []byte
}

// ask sends a request to the node's socket. The status is 0 if the node does not answer, which faults cause all the time.
func (c *computer) ask(ctx context.Context, call apiCall, limit time.Duration) (status int, body []byte) {
	client := http.Client{Timeout: limit, Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", filepath.Join(c.Dir, "lanjobs.sock"))
	}}}
	req, err := http.NewRequestWithContext(ctx, call.method, "http://node/v1/"+call.path, bytes.NewReader(call.body))
	c.check(err)
	for name, value := range map[string]string{"Content-Type": call.contentType, transport.HeaderRequestID: call.id, transport.HeaderWait: "2"} {
		if value != "" {
			req.Header.Set(name, value)
		}
	}
	reply, err := client.Do(req)
	if err == nil {
		defer reply.Body.Close()
		body, err = io.ReadAll(reply.Body)
	}
	if err != nil {
		return 0, []byte(err.Error())
	}
	return reply.StatusCode, body
}
