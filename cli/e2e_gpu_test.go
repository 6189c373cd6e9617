//go:build e2e && linux

package cli_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"lanjobs/task"
)

// giveCards puts a stand-in for nvidia-smi with two cards on the PATH of a node's next start.
func (n *member) giveCards() {
	dir := n.lab.t.TempDir()
	const script = "#!/bin/sh\necho '0, GPU-aaaa, Large card, 12288'\necho '1, GPU-bbbb, Small card, 6144'\n"
	if err := os.WriteFile(filepath.Join(dir, "nvidia-smi"), []byte(script), 0o700); err != nil {
		n.lab.t.Fatal(err)
	}
	n.wrap = []string{"env", "PATH=" + dir + ":" + os.Getenv("PATH")}
}

// gpuUse waits until a node reports this use of a machine's cards.
func (l *lab) gpuUse(at, of *member, want string) {
	l.t.Helper()
	l.waitFor(patience, "the cards of "+of.name+" are at "+want, func() bool {
		var n task.NodeView
		return l.ask(at, &n, "node", "show", of.name) && n.GPUUse() == want
	})
}

// The machine with the cards is upgraded first, and works among old members. Its cards count once the last is upgraded.
func TestProcGPUsAreSharedAfterTheLastUpgrade(t *testing.T) {
	t.Parallel()
	l := clusterOf(t, release(t, releases(t)[0]))
	leader := l.leader()
	pc, nas := l.others(leader)[0], l.others(leader)[1]
	upgrade := func(n *member) {
		n.kill(syscall.SIGTERM)
		n.exe = ""
		n.restart()
		l.upgraded(n)
	}
	const show = `echo "$LANJOBS_NODE ${LANJOBS_GPU-none} ${CUDA_VISIBLE_DEVICES-none} ${ROCR_VISIBLE_DEVICES-none}"`
	expect := func(want string, flags ...string) {
		t.Helper()
		if out := l.must(pc, slices.Concat([]string{"run"}, flags, []string{"--", "sh", "-c", show})...); out != pc.name+" "+want {
			t.Errorf("%v printed %q, not %q", flags, out, want)
		}
	}
	l.must(leader, "node", "label", pc.name, "gpu=rtx")
	pc.giveCards()
	pc.flags = []string{"--slots", "6"}
	upgrade(pc)
	expect("none none none", "--require", "gpu=rtx")
	for _, command := range []string{"run --gpu 1 -- true", "queue set render --per-machine 1"} {
		if _, said, code := l.cli(pc, "", strings.Fields(command)...); code == 0 || !strings.Contains(said, nas.name+" runs ") {
			t.Errorf("%s: exit %d: %s", command, code, said)
		}
	}
	upgrade(leader)
	upgrade(nas)
	l.gpuUse(nas, pc, "0/2")
	expect("none none none", "--require", "gpu=rtx")
	expect("0,1 GPU-aaaa,GPU-bbbb none", "--gpu", "2", "--require", "gpu.vendor=nvidia")
	expect("0 GPU-aaaa none", "--gpu-memory", "8Gi")

	// Three thirds fill the large card exactly.
	gate := filepath.Join(l.dir, "gate")
	l.must(nas, "run", "--detach", "--name", "thirds", "--shards", "3", "--gpu-memory", "4Gi", "--", "sh", "-c", fmt.Sprintf("until [ -e %s ]; do sleep 0.1; done", gate))
	l.gpuUse(nas, pc, "1/2")
	l.must(nas, "run", "--detach", "--name", "large", "--gpu-memory", "8Gi", "--", "true")
	for command, want := range map[string]string{"show large --why": "card 0 is taken", "node show " + pc.name: "Large card, 12Gi: 1 reserved by", "status": " 1/2 "} {
		if out, _, _ := l.cli(nas, "", strings.Fields(command)...); !strings.Contains(out, want) {
			t.Errorf("%s lacks %q:\n%s", command, want, out)
		}
	}
	if _, metrics := l.http(nas, "GET", "/v1/metrics", nil, nil); !strings.Contains(string(metrics), `lanjobs_node_gpus_booked{node="`+pc.name+`"} 1`) {
		t.Errorf("%s", metrics)
	}
	l.write(gate, "")
	l.waitFor(patience, "the job that waited has run", func() bool {
		var j task.JobView
		return l.ask(nas, &j, "show", "large") && j.State == task.JobSucceeded
	})
	l.gpuUse(nas, pc, "0/2")

	pc.flags = []string{"--gpus", "1"}
	upgrade(pc)
	pc.flags = nil // the choice is kept
	upgrade(pc)
	l.gpuUse(nas, pc, "0/1")
	expect("1 GPU-bbbb none", "--gpu", "0.25")
}
