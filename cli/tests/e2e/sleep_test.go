//go:build e2e && linux

package e2e

import (
	"encoding/hex"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/power/logindtest"
	"lanjobs/transport/discovery"
)

// fakeLoginds gives each node its own D-Bus with a fake logind, through which the test announces that the machine goes to sleep.
func fakeLoginds(l *harness.Lab, names ...string) map[string]*logindtest.Bus {
	l.T.Helper()
	buses := map[string]*logindtest.Bus{}
	for _, name := range names {
		dir := filepath.Join(l.Dir, "bus-"+name)
		if err := os.Mkdir(dir, 0o700); err != nil {
			l.T.Fatal(err)
		}
		b, err := logindtest.New(dir)
		if err != nil {
			l.T.Fatal(err)
		}
		l.T.Cleanup(b.Close)
		b.Allow("inhibit-block-sleep") // as the rule does that lanjobs service install writes
		b.SetDelay(time.Minute)        // a slow machine needs more than the usual 5 s
		buses[name] = b
	}
	return buses
}

// locks waits until a machine holds the expected sleep inhibitor locks.
func locks(l *harness.Lab, name string, b *logindtest.Bus, want ...string) {
	l.T.Helper()
	l.WaitFor(20*time.Second, "locks of "+name+": "+strings.Join(want, ", "), func() bool {
		locks, _ := b.Locks()
		var have []string
		for _, k := range locks {
			if k.What != "shutdown" {
				have = append(have, k.Mode+" "+k.What)
			}
		}
		return slices.Equal(have, want)
	})
}

// bedded starts a cluster whose machines announce their sleeps.
func bedded(t *testing.T) (*harness.Lab, map[string]*logindtest.Bus) {
	l := harness.NewLab(t)
	names := []string{"a", "b", "c"}
	buses := fakeLoginds(l, names...)
	for i, name := range names {
		n := l.Add(name, "127.0.0."+string(rune('1'+i))+":"+strconv.Itoa(l.Port))
		n.Wrap = []string{"env", "DBUS_SYSTEM_BUS_ADDRESS=" + buses[name].Address()}
	}
	l.Start()
	for _, name := range names {
		locks(l, name, buses[name], "delay sleep")
	}
	return l, buses
}

// TestProcSleep: a machine is kept awake exactly while a task runs on it. Before it sleeps it returns its work, which continues on another
// machine from its checkpoint. Afterwards it takes part again.
func TestProcSleep(t *testing.T) {
	t.Parallel()
	l, buses := bedded(t)
	id := l.Submit(l.Nodes[0], l.File("moves", harness.Lease(harness.LongLease), harness.Steps))
	on := l.Node(l.Starts("moves", 1, 20*time.Second)[0].Node)
	locks(l, on.Name, buses[on.Name], "block idle", "block sleep", "delay sleep")
	for _, n := range l.Others(on) {
		locks(l, n.Name, buses[n.Name], "delay sleep")
	}
	asked := l.Others(on)[0]
	if show := l.Must(asked, "node", "show", on.Name); !strings.Contains(show, "awake      ") {
		t.Errorf("node show says nothing of it:\n%s", show)
	}
	l.WaitFor(20*time.Second, "some checkpoints", func() bool { return l.Ledger.Count("moves", "saved") >= 3 })
	if err := buses[on.Name].PrepareForSleep(true); err != nil {
		t.Fatal(err)
	}
	locks(l, on.Name, buses[on.Name]) // the machine may sleep now
	if left := on.Tasks(); len(left) > 0 {
		t.Errorf("processes %v are left for the sleep", left)
	}
	l.WaitFor(20*time.Second, on.Name+" is seen asleep", func() bool { return l.NodeView(asked, on.Name).State == "asleep" })
	if text, _, _ := l.CLI(asked, "", "status"); !strings.Contains(text, "asleep") || !strings.Contains(text, "(since ") {
		t.Errorf("status:\n%s", text)
	}
	l.Starts("moves", 2, 20*time.Second) // the task moves long before its lease would expire
	resumed(l, "moves", on.Name)
	if err := buses[on.Name].PrepareForSleep(false); err != nil {
		t.Fatal(err)
	}
	l.WaitFor(20*time.Second, "it is back", func() bool { return l.NodeView(asked, on.Name).State == "ready" })
	locks(l, on.Name, buses[on.Name], "delay sleep")
	l.Open("moves")
	l.Ends(asked, id, task.JobSucceeded, 60*time.Second)
	l.Ledger.NoOverlap(t, "moves")
	if slept := l.Events(asked, "", "node.sleep"); len(slept) != 1 || slept[0].NodeName != on.Name {
		t.Errorf("events %+v", slept)
	}
	for name, b := range buses {
		locks(l, name, b, "delay sleep")
	}
}

// A leader hands over leadership before it sleeps.
func TestProcSleepOfTheLeaderAtDefaultTempo(t *testing.T) {
	l, buses := bedded(t)
	old := l.Leader()
	asked := l.Others(old)[0]
	if err := buses[old.Name].PrepareForSleep(true); err != nil {
		t.Fatal(err)
	}
	locks(l, old.Name, buses[old.Name])
	if v := l.Status(old); v.LeaderName == old.Name || v.Health == "no_leader" {
		t.Errorf("the leader is %q, %s, the moment the old one sleeps", v.LeaderName, v.Health)
	}
	old.Kill(syscall.SIGSTOP)
	l.WaitFor(20*time.Second, "the others know who leads, and that the old leader sleeps", func() bool {
		v := l.Status(asked)
		return v.LeaderName != "" && v.LeaderName != old.Name && l.NodeView(asked, old.Name).State == "asleep"
	})
	old.Kill(syscall.SIGCONT)
	if err := buses[old.Name].PrepareForSleep(false); err != nil {
		t.Fatal(err)
	}
	l.WaitFor(20*time.Second, "it is back", func() bool { return l.NodeView(asked, old.Name).State == "ready" })
}

// TestProcMachineStaysAwakeAfterANodeCrash: a killed node loses its sleep inhibitor lock. After a restart it takes the lock again for the
// surviving task, and releases it when the task ends.
func TestProcMachineStaysAwakeAfterANodeCrash(t *testing.T) {
	t.Parallel()
	l, buses := bedded(t)
	id := l.Submit(l.Nodes[0], l.File("kept", harness.Lease(harness.LongLease)+"\non_sleep: keep", harness.UntilGate))
	on := l.Node(l.Starts("kept", 1, 20*time.Second)[0].Node)
	l.Renewed(id, harness.LongLease) // the first lease is short, and could end during the restart
	bus := buses[on.Name]
	locks(l, on.Name, bus, "block idle", "block sleep", "delay sleep")
	on.Kill(syscall.SIGKILL)
	locks(l, on.Name, bus)
	on.Restart()
	locks(l, on.Name, bus, "block idle", "block sleep", "delay sleep")
	// A task that is kept during a sleep continues as the same execution.
	if err := bus.PrepareForSleep(true); err != nil {
		t.Fatal(err)
	}
	locks(l, on.Name, bus, "block idle", "block sleep")
	if err := bus.PrepareForSleep(false); err != nil {
		t.Fatal(err)
	}
	locks(l, on.Name, bus, "block idle", "block sleep", "delay sleep")
	l.Open("kept")
	l.Ends(l.Nodes[0], id, task.JobSucceeded, 30*time.Second)
	l.Ledger.OneStart(t, "kept", 1)
	locks(l, on.Name, bus, "delay sleep")
}

// TestNetWake: node wake makes every other machine send the packet for the network card of a sleeping machine.
func TestNetWake(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	w.Cluster()
	target := l.Others(l.Leader())[1]
	rest := l.Others(target)
	asked := rest[0]
	var v apitype.NodeView
	l.WaitFor(10*time.Second, "its card is known", func() bool { return l.Ask(asked, &v, "node", "show", target.Name) && len(v.MACs) == 1 })
	mac, err := net.ParseMAC(v.MACs[0])
	if err != nil {
		t.Fatal(err)
	}
	target.Kill(syscall.SIGSTOP)
	got := hearPackets(l, target)
	out, diag, code := l.CLI(asked, "", "node", "wake", target.Name)
	if code != 0 || !strings.Contains(out, "sent from") {
		t.Errorf("exit %d: %s%s", code, out, diag)
	}
	packet := discovery.WakePacket(mac)
	for _, n := range rest {
		if !strings.Contains(out, n.Name+" (10.77.0.255)") {
			t.Errorf("not from %s: %s", n.Name, out)
		}
	}
	l.WaitFor(10*time.Second, "three packets from each", func() bool {
		text, _ := os.ReadFile(got)
		for _, n := range rest {
			from, _, _ := strings.Cut(n.Peer, ":")
			if strings.Count(string(text), from+" "+hex.EncodeToString(packet)) != 3 {
				return false
			}
		}
		return true
	})
	target.Kill(syscall.SIGCONT)
}

// hearPackets returns a file that gets a line for each Wake-on-LAN packet that reaches a machine: the sender, and the bytes in hex.
func hearPackets(l *harness.Lab, target *harness.Member) string {
	got := filepath.Join(l.Dir, "packets")
	const listen = `import socket,sys
s=socket.socket(socket.AF_INET,socket.SOCK_DGRAM); s.bind(("",9)); s.settimeout(600)
open(sys.argv[1]+".up","w").close()
f=open(sys.argv[1],"w")
while True:
    data,who=s.recvfrom(2000)
    f.write(who[0]+" "+data.hex()+"\n"); f.flush()`
	ear := exec.Command("ip", "netns", "exec", target.Space, "python3", "-c", listen, got)
	if err := ear.Start(); err != nil {
		l.T.Skipf("no python3: %v", err)
	}
	l.T.Cleanup(func() { _ = ear.Process.Kill(); _ = ear.Wait() })
	l.WaitFor(10*time.Second, "somebody listens", func() bool { _, err := os.Stat(got + ".up"); return err == nil })
	return got
}
