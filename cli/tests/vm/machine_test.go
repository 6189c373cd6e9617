//go:build e2e && linux

package vm

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"lanjobs/cli/tests/harness"
)

// vm is a Debian machine under qemu, with its own kernel, systemd, logind and polkit. Its only cable goes to the bridge of a network.
// testdata/image.sh says what is installed. Commands reach it through qemu's guest agent, so they need no network and no login.
type vm struct {
	lab     *harness.Lab
	qemu    []string // the command that powers it on
	kernel  string   // the kernel's command line
	console string   // the file with the output of the kernel and of qemu
	monitor qmpSocket
	agent   qmpSocket
	off     chan struct{} // closed when qemu has ended
}

// vmCard is the hardware address of the machine's network card.
const vmCard = "52:54:00:77:00:50"

// Timeouts for an emulated CPU on a busy host. They are shorter than LongLease.
const (
	vmPatience = 4 * time.Minute
	vmBoot     = 8 * time.Minute
)

// networkManager is a program that configures the network. masks are the units of the other one.
type networkManager struct {
	name  string
	masks []string
}

var networkManagers = []networkManager{
	{"networkd", []string{"NetworkManager.service", "NetworkManager-wait-online.service"}},
	{"NetworkManager", []string{"systemd-networkd.service", "systemd-networkd.socket", "systemd-networkd-wait-online.service"}},
}

// newVM adds a machine that is still off. It has a fresh copy of an image's disk, with a Debian package as /opt/lanjobs.deb.
func newVM(w *harness.Network, image string, manager networkManager, deb string, cpus int) *vm {
	file := func(name string) string { return filepath.Join(w.Lab.Dir, "vm."+name) }
	m := &vm{lab: w.Lab, console: file("console"), monitor: qmpSocket(file("monitor")), agent: qmpSocket(file("agent")), off: make(chan struct{})}
	close(m.off)
	w.Must("cp", "--sparse=always", filepath.Join(image, "disk"), file("disk"))
	w.Must("debugfs", "-w", "-R", fmt.Sprintf("write %q /opt/lanjobs.deb", deb), file("disk"))
	w.Must("ip", "-n", w.Space("lan"), "tuntap", "add", "vm0", "mode", "tap")
	w.Must("ip", "-n", w.Space("lan"), "link", "set", "vm0", "master", "br0", "up")

	m.kernel = "root=/dev/vda rw console=ttyS0 quiet net.ifnames=0 mitigations=off cryptomgr.notests apparmor=0 systemd.mask=serial-getty@ttyS0.service"
	m.kernel += " norandmaps init_on_alloc=0"  // an emulator translates a library anew for each address at which it is loaded, and clears pages slowly
	m.kernel += " no_console_suspend panic=-1" // a kernel that crashes says why and powers off, so the next step can boot it
	// With NAPI, the driver of the card can reopen its send queue while the machine falls asleep. The next packet then crashes the kernel.
	m.kernel += " virtio_net.napi_tx=0"
	for _, unit := range manager.masks {
		m.kernel += " systemd.mask=" + unit
	}
	// With -no-reboot, a reboot leaves the machine off, and the test sees the cluster without it.
	m.qemu = slices.Concat([]string{"ip", "netns", "exec", w.Space("lan"), "qemu-system-x86_64"}, accelerators(), []string{
		"-smp", strconv.Itoa(cpus), "-m", "1024", "-nodefaults", "-display", "none", "-no-reboot", "-global", "PIIX4_PM.disable_s3=0",
		"-kernel", filepath.Join(image, "kernel"), "-initrd", filepath.Join(image, "initrd"),
		"-drive", "format=raw,if=virtio,cache=unsafe,file=" + file("disk"), "-device", "virtio-rng-pci",
		"-netdev", "tap,id=lan,ifname=vm0,script=no,downscript=no", "-device", "virtio-net-pci,netdev=lan,romfile=,mac=" + vmCard,
		"-serial", "file:/dev/stderr", "-serial", "file:/dev/stdout", // the console, and the ledger
		"-qmp", "unix:" + string(m.monitor) + ",server=on,wait=off",
		"-chardev", "socket,id=agent,server=on,wait=off,path=" + string(m.agent),
		"-device", "virtio-serial-pci,max_ports=2", "-device", "virtserialport,chardev=agent,name=org.qemu.guest_agent.0",
	})
	return m // lab.tidy ends qemu
}

// accelerators returns qemu's flags for KVM if the CPU supports it, and for emulation otherwise. Some virtual machines have a
// /dev/kvm without that support, under which no kernel boots.
func accelerators() []string {
	info, _ := os.ReadFile("/proc/cpuinfo")
	if regexp.MustCompile(`\b(vmx|svm)\b`).Match(info) {
		return []string{"-accel", "kvm", "-accel", "tcg"}
	}
	return []string{"-accel", "tcg"}
}

// powerOn starts the machine, with more words for its kernel. It returns before the machine has booted.
func (m *vm) powerOn(kernel ...string) {
	t := m.lab.T
	t.Helper()
	console, err := os.Create(m.console)
	if err != nil {
		t.Fatal(err)
	}
	defer console.Close()
	cmd := exec.Command(m.qemu[0], slices.Concat(m.qemu[1:], []string{"-append", m.kernel + " " + strings.Join(kernel, " ")})...)
	cmd.Stderr, cmd.SysProcAttr = console, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	serial, _ := cmd.StdoutPipe() // fails only after Start
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	off := make(chan struct{})
	m.off = off
	go func() {
		defer close(off)
		for lines := bufio.NewScanner(serial); lines.Scan(); { // whole lines, because tasks of other machines write to the ledger too
			fmt.Fprintln(m.lab.Ledger.Pipe, lines.Text())
		}
		_ = cmd.Wait()
	}()
	m.await("qemu answers", func() bool { return m.state() != "" })
}

// awaitBoot waits until systemd has started all services. Tasks can then write to the lab's ledger, which is the second serial port.
func (m *vm) awaitBoot() {
	m.lab.T.Helper()
	m.awaitAgent()
	m.root(fmt.Sprintf("mkdir -p -m 777 %s; ln -sf /dev/ttyS1 %s; systemctl is-system-running --wait || true", m.lab.Dir, m.lab.Ledger.Path))
}

func (m *vm) awaitAgent() {
	m.lab.T.Helper()
	m.lab.WaitFor(vmBoot, "the machine answers", func() bool {
		if m.state() == vmOff {
			m.failAsOff()
		}
		return m.agent.call(2*time.Second, "guest-ping", nil, nil) == nil
	})
}

// failAsOff ends a step whose machine should not be off. The console shows a crash of the kernel.
func (m *vm) failAsOff() {
	m.lab.T.Helper()
	text, _ := os.ReadFile(m.console)
	m.lab.T.Fatalf("the machine is off:\n%s", harness.LastLines(string(text), 100))
}

// vmState says whether the machine runs. qemu has more states, which last only a moment.
type vmState string

const (
	vmRunning vmState = "running"
	vmAsleep  vmState = "suspended"
	vmOff     vmState = "off"
)

// state returns "" while qemu starts or ends.
func (m *vm) state() vmState {
	select {
	case <-m.off:
		return vmOff
	default:
		var reply struct{ Status vmState }
		_ = m.monitor.call(harness.Patience, "query-status", nil, &reply)
		return reply.Status
	}
}

// goes runs a command as root, such as systemctl suspend, and waits for the state to which it leads. Its output goes to the journal.
func (m *vm) goes(to vmState, command string) {
	m.lab.T.Helper()
	// The command waits until the agent has replied. Otherwise the machine could be gone first.
	m.root("mkfifo /run/go; systemd-cat -t test sh -c " + harness.ShellQuote("read -r _ </run/go; rm /run/go; "+command) + " &")
	// This reply may never come. The connection stays open anyway, or a slow agent would put the command off until the next call.
	conn, _, err := m.agent.send(harness.Patience, "guest-exec", shell("echo >/run/go"))
	if err != nil {
		m.lab.T.Fatalf("%s: %v", command, err)
	}
	defer conn.Close()
	m.await(fmt.Sprintf("the machine is %s after %s", to, command), func() bool {
		state := m.state()
		if state == vmOff && to != vmOff {
			m.failAsOff()
		}
		return state == to
	})
}

// wake wakes the machine as its power button does, and waits until systemd has ended the sleep.
func (m *vm) wake() {
	m.lab.T.Helper()
	m.tellQemu("system_wakeup", nil)
	m.awaitAgent()
	m.await("the sleep has ended", func() bool { return !strings.Contains(m.root("systemctl list-jobs"), "suspend") })
}

// plug connects or disconnects the network cable.
func (m *vm) plug(in bool) {
	m.lab.T.Helper()
	m.tellQemu("set_link", qmpArguments{"name": "lan", "up": in})
}

// limitWrites lets the disk write only some times a second. 0 ends the limit.
func (m *vm) limitWrites(perSecond int) {
	m.lab.T.Helper()
	m.tellQemu("block_set_io_throttle", qmpArguments{"device": "virtio0", "iops_wr": perSecond, "iops": 0, "iops_rd": 0, "bps": 0, "bps_rd": 0, "bps_wr": 0})
}

func (m *vm) tellQemu(command string, args qmpArguments) {
	m.lab.T.Helper()
	if err := m.monitor.call(harness.Patience, command, args, nil); err != nil {
		m.lab.T.Fatal(err)
	}
}

// try runs a shell script as root, and returns its output and exit code. The script stops at the first command that fails.
func (m *vm) try(script string) (out string, code int) {
	m.lab.T.Helper()
	var started struct{ PID int }
	var status struct {
		Exited   bool
		ExitCode int
		Signal   int
		Out      []byte `json:"out-data"`
	}
	err := m.agent.call(harness.Patience, "guest-exec", shell(script), &started)
	for end := time.Now().Add(vmBoot); err == nil && !status.Exited; {
		if time.Now().After(end) {
			m.lab.T.Fatalf("not within %s: %s", vmBoot, script)
		}
		harness.Pause(200 * time.Millisecond)
		err = m.agent.call(harness.Patience, "guest-exec-status", qmpArguments{"pid": started.PID}, &status)
	}
	if err != nil {
		m.lab.T.Fatalf("%s: %v", script, err)
	}
	if status.Signal != 0 {
		status.ExitCode = 128 + status.Signal
	}
	return strings.TrimSpace(string(status.Out)), status.ExitCode
}

// shell returns the arguments with which the agent runs a script.
func shell(script string) qmpArguments {
	return qmpArguments{"path": "/bin/sh", "arg": []string{"-ec", "exec 2>&1; " + script}, "capture-output": true}
}

// root runs a script that must succeed, and returns its output.
func (m *vm) root(script string) string {
	m.lab.T.Helper()
	out, code := m.try(script)
	if code != 0 {
		m.lab.T.Fatalf("%s: exit %d\n%s", script, code, out)
	}
	return out
}

// as returns a script that runs another one as a user who is not logged in. That is quicker than loggedIn.
func as(user, script string) string {
	return fmt.Sprintf("cd ~%s; runuser -u %[1]s -- sh -ec %s", user, harness.ShellQuote(script))
}

// loggedIn returns a script that runs another one in a session of logind, as SSH does. The user logs out when it ends.
func loggedIn(user, script string) string {
	return fmt.Sprintf("runuser -l %s -c %s", user, harness.ShellQuote("set -e; "+script))
}

// await polls until cond is true. It asks less often than lab.WaitFor, which leaves the CPU to the machine.
func (m *vm) await(what string, cond func() bool) {
	m.lab.T.Helper()
	for end := time.Now().Add(vmPatience); !cond(); harness.Pause(500 * time.Millisecond) {
		if time.Now().After(end) {
			m.lab.T.Fatalf("not within %s: %s", vmPatience, what)
		}
	}
}
