//go:build bench && linux

package bench

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
)

// pathScene is a cluster of three in which one machine is about to get a fault on its link.
type pathScene struct {
	*harness.Lab
	net *harness.Network
	// The job is submitted on home. A cut separates faulty and other.
	faulty, home, other *harness.Member
}

type pathFault struct {
	name  string
	begin func(pathScene)
}

var pathFaults = []pathFault{
	{"none", func(pathScene) {}},
	{"cut", func(s pathScene) { s.net.CutBetween(s.faulty, s.other) }},
	{"vpn", pathScene.leaveForVPN},
	{"packets-1280", func(s pathScene) { s.net.DropLargePackets(s.faulty, 1280) }},
	{"packets-1000", func(s pathScene) { s.net.DropLargePackets(s.faulty, 1000) }},
	{"full-link", pathScene.fillLink},
}

// TestPaths prints the table of `make bench-paths`: the rate of two healthy machines while the third has a bad link, relative to their rate
// while it is off. It never fails because of a number.
func TestPaths(t *testing.T) {
	fmt.Println("| fault | at the | tasks a second on the other two | with that machine off | ratio |\n|---|---|---|---|---|")
	for _, role := range []string{"leader", "follower"} {
		t.Run(role, func(t *testing.T) {
			off := healthyRate(t, role, func(s pathScene) {
				s.faulty.Poweroff()
				s.net.Cut(s.faulty)
			})
			for _, fault := range pathFaults {
				t.Run(fault.name, func(t *testing.T) {
					rate := healthyRate(t, role, fault.begin)
					fmt.Printf("| %s | %s | %.2f | %.2f | %.2f |\n", fault.name, role, rate, off, rate/off)
				})
			}
		})
	}
}

// healthyRate runs a list whose tasks take half a second, and have an input and a result of 60 kB. It begins a fault, lets the cluster
// adapt, and returns how many tasks the two other machines then start in a second.
func healthyRate(t *testing.T, role string, fault func(pathScene)) float64 {
	scale := benchScale(t)
	adapt := time.Duration(float64(time.Minute) * scale)
	window := time.Duration(float64(40*time.Second) * scale)
	l, w := harness.LAN(t)
	w.Cluster()
	defer func() {
		for _, n := range l.Nodes { // the next scene needs the CPUs
			n.Poweroff()
		}
	}()
	leader := l.Leader()
	followers := l.Others(leader)
	s := pathScene{Lab: l, net: w, faulty: leader, home: followers[0], other: followers[1]}
	if role == "follower" {
		s.faulty, s.home = s.home, s.faulty
	}

	slots := l.NodeView(leader, leader.Name).Slots * len(l.Nodes)
	for i := range 2 * slots * int((adapt + window + 20*time.Second).Seconds()) {
		l.RandomFile(fmt.Sprint("in/", i), 60_000)
	}
	script := fmt.Sprintf(`echo >> %s/began-$LANJOBS_NODE; sleep 0.5; mkdir -p out; (echo; cat "$0") > out/${0##*/}`, l.Dir)
	l.Must(s.home, "run", "--detach", "--each", "in/*", "--results", "out/*", "--", "sh", "-c", script, "{}")
	l.WaitFor(harness.Patience, "a task on each machine", func() bool { return min(s.began(s.faulty), s.began(s.home), s.began(s.other)) > 0 })

	fault(s)
	harness.Pause(adapt)
	before := s.began(s.home) + s.began(s.other)
	harness.Pause(window)
	return float64(s.began(s.home)+s.began(s.other)-before) / window.Seconds()
}

// began returns how many tasks a machine has started.
func (s pathScene) began(n *harness.Member) int {
	lines, _ := os.ReadFile(filepath.Join(s.Dir, "began-"+n.Name)) // the first task creates the file
	return strings.Count(string(lines), "\n")
}

// leaveForVPN leaves the faulty machine with only a VPN, of 2 Mbit/s in each direction.
func (s pathScene) leaveForVPN() {
	s.net.AddVPN()
	s.limit(s.faulty.Space, "wg0", "2mbit", "200ms")
	s.limit(s.net.Space("lan"), "t"+s.faulty.Name, "2mbit", "200ms")
	s.Must(s.faulty, "join", s.net.VPNAddr(s.home).String())
	harness.Pause(10 * time.Second) // until all have announced their new addresses
	s.net.LeaveLAN(s.faulty)
}

// fillLink lets another program keep the queue of the faulty machine's link of 10 Mbit/s full.
func (s pathScene) fillLink() {
	s.net.Must("ip", "-n", s.faulty.Space, "link", "set", "eth0", "gso_max_segs", "1")
	s.limit(s.faulty.Space, "eth0", "10mbit", "2000ms")
	const fill = `import socket, sys
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
while True: s.sendto(bytes(1400), (sys.argv[1], 9))`
	host, _, _ := strings.Cut(s.other.Peer, ":")
	for range 8 { // the full send buffers of these sockets make a steady queue
		cmd := exec.CommandContext(s.T.Context(), "ip", "netns", "exec", s.faulty.Space, "python3", "-c", fill, host)
		if err := cmd.Start(); err != nil {
			s.T.Fatal(err)
		}
		s.T.Cleanup(func() { _ = cmd.Wait() })
	}
}

func (s pathScene) limit(space, device, rate, queue string) {
	s.net.Must("tc", "-n", space, "qdisc", "add", "dev", device, "root", "tbf", "rate", rate, "burst", "32k", "latency", queue)
}
