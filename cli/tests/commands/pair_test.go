package commands

import (
	"strings"
	"testing"
	"testing/synctest"

	"lanjobs/cli/terminal/exit"
	"lanjobs/node/members/joining"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
)

func waiter() apitype.PairingView {
	return apitype.PairingView{Node: "n7", Name: "pc-win", OS: "windows", Arch: "amd64", Version: "1.4.0", Address: "192.168.1.23", AskedSeconds: 20}
}

func TestJoinByCode(t *testing.T) { synctest.Test(t, testJoinByCode) }

func testJoinByCode(t *testing.T) {
	b := newFakeMachine(t)
	b.up = false
	b.api.view.Sentence = "1 voter, not yet fault tolerant: a third machine makes it 3"
	b.api.view.Nodes = []apitype.NodeView{{ID: "n1", Name: "pc-win", Role: "worker", State: "ready"}}
	b.paired = func(talk joining.Talk) error { talk.Say("something happened."); return nil }
	b.expect(exit.Done, "join", "mini-1.local", "--node-name", "pc-win")
	b.says()
	if strings.Join(b.joined, " ") != "mini-1.local:7420 by code pc-win" {
		t.Errorf("joined %q", b.joined)
	}
	// The code is shown even with -q.
	b.up = false
	b.expect(exit.Done, "join", "mini-1.local", "-q")
	if b.err.String() != "    lanjobs approve K7QF-2M9X\n" {
		t.Errorf("with -q: %q", b.err)
	}
	b.up = false
	b.expect(exit.Done, "join", "mini-1.local", "-o", "json", "-q")
	if !strings.HasPrefix(b.out.String(), `{
  "kind": "PairingCode",
  "code": "K7QF-2M9X",
  "peer": "mini-1.local:7420",
  "left_seconds": 600
}
{`) || b.err.String() != "" {
		t.Errorf("stdout %s stderr %q", b.out, b.err)
	}
}

// TestJoinChangesNothingBeforeApproval: the old node keeps running until this machine is approved.
func TestJoinChangesNothingBeforeApproval(t *testing.T) {
	b := newFakeMachine(t)
	b.paired = func(joining.Talk) error {
		for _, r := range b.api.Requests {
			if r.Path == "/v1/leave" {
				t.Error("the node here has left before anybody said yes")
			}
		}
		return task.NewProblem(task.ErrNotAllowed, "anna@mini-1 did not let this machine in.", "Nothing has been changed here")
	}
	b.expect(exit.NotAllowed, "join", "mini-1")
	b.says()
	if b.api.gone || b.joined != nil {
		t.Errorf("gone %v, joined %q", b.api.gone, b.joined)
	}
	b.paired = nil
	b.expect(exit.Done, "join", "mini-1")
	b.says()
}

func TestJoinDiscoversClusters(t *testing.T) {
	b := newFakeMachine(t)
	b.up = false
	b.expect(exit.Unreachable, "join")
	b.says()
	home := discovery.Found{Cluster: "home", Node: "mini-1", Version: "1.4.0", CA: "3f9a7c2100000000", Addr: "192.168.1.5:7420"}
	b.found = []discovery.Found{home}
	b.expect(exit.BadUsage, "join")
	b.says()
	b.expect(exit.BadUsage, "join", "-o", "json", "-q")
	b.wants("stdout", b.out.String(), `"kind": "ClusterList"`)
	b.expect(exit.BadUsage, "join", "-o", "name", "-q")
	if b.out.String() != "192.168.1.5:7420\n" {
		t.Errorf("names: %q", b.out)
	}

	b.w.Input.TTY, b.w.Input.Stdin = true, strings.NewReader("n\n")
	b.expect(exit.Bad, "join")
	b.says()
	if b.joined != nil {
		t.Errorf("joined %q", b.joined)
	}
	b.w.Input.Stdin = strings.NewReader("y\n")
	b.expect(exit.Done, "join")
	if len(b.joined) == 0 || b.joined[0] != "192.168.1.5:7420" {
		t.Errorf("joined %q", b.joined)
	}

	other := home
	other.Cluster, other.CA, other.Addr = "garage", "1111111111111111", "192.168.1.9:7420"
	b.found = []discovery.Found{other, home}
	b.up = false
	b.expect(exit.BadUsage, "join", "-y", "--replace")
	b.wants("stdout", b.out.String(), "garage")
}

// TestJoinLooksForTheClusterOfItsToken: a token belongs to one cluster, so join does not ask which.
func TestJoinLooksForTheClusterOfItsToken(t *testing.T) {
	b := newFakeMachine(t)
	b.up = false
	token := identity.NewJoinToken(identity.Fingerprint{0x3f, 0x9a, 0x7c, 0x21, 1, 2, 3, 4, 5})
	b.found = []discovery.Found{
		{Cluster: "garage", Node: "x", CA: "1111111111111111", Addr: "192.168.1.9:7420"},
		{Cluster: "home", Node: "mini-1", CA: "3f9a7c2101020304", Addr: "192.168.1.5:7420"},
	}
	b.expect(exit.Done, "join", "--token", token.String())
	if len(b.joined) == 0 || b.joined[0] != "192.168.1.5:7420" {
		t.Errorf("joined %q", b.joined)
	}
	b.up, b.found = false, b.found[:1]
	b.expect(exit.Unreachable, "join", "--replace", "--token", token.String())
	b.wants("stderr", b.err.String(), "1 member of other clusters")
}

func TestApprove(t *testing.T) {
	b := newFakeMachine(t)
	home(b)
	b.expect(exit.Done, "approve")
	b.says()
	b.api.waiting = []apitype.PairingView{waiter()}
	b.expect(exit.Done, "approve")
	b.says()
	b.expect(exit.Done, "approve", "-o", "json")
	b.wants("stdout", b.out.String(), `"kind": "PairingList"`)

	b.expect(exit.NotAllowed, "approve", "-y", "0000-0000")
	b.says()
	b.w.Input.TTY, b.w.Input.Stdin = true, strings.NewReader("\n")
	b.expect(exit.Bad, "approve", "k7qf2m9x")
	b.says()
	if b.api.refused != 1 || len(b.api.approved) != 0 {
		t.Errorf("refused %d, approved %v", b.api.refused, b.api.approved)
	}
	b.w.Input.Stdin = strings.NewReader("y\n")
	b.expect(exit.Done, "approve", "K7QF-2M9X", "--role", "worker")
	if b.out.String() != "✓ pc-win is in.\n" || len(b.api.approved) != 1 || !b.api.approved[0].Worker {
		t.Errorf("output %q, approved %v", b.out, b.api.approved)
	}
	b.w.Input.TTY = false
	b.expect(exit.Done, "approve", "K7QF-2M9X", "-y", "-o", "json")
	b.wants("stdout", b.out.String(), `"id": "n7"`)
	if b.api.approved[1].Worker {
		t.Error("without --role it became a worker")
	}
}

// TestApproveTakesACodeInTwoHalves: people may type a space in the middle of a code.
func TestApproveTakesACodeInTwoHalves(t *testing.T) {
	b := newFakeMachine(t)
	b.expect(exit.BadUsage, "approve", "yngz", "emha") // the code is valid, but there is no terminal for the confirmation
	b.wants("stderr", b.err.String(), "--yes")
}
