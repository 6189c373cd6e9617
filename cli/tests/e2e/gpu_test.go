//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// giveCards puts a stand-in for nvidia-smi with two GPUs on the PATH of a node's next start.
func giveCards(n *harness.Member) {
	dir := n.Lab.T.TempDir()
	const script = "#!/bin/sh\necho '0, GPU-aaaa, Large card, 12288'\necho '1, GPU-bbbb, Small card, 6144'\n"
	if err := os.WriteFile(filepath.Join(dir, "nvidia-smi"), []byte(script), 0o700); err != nil {
		n.Lab.T.Fatal(err)
	}
	n.Wrap = []string{"env", "PATH=" + dir + ":" + os.Getenv("PATH")}
}

// gpuUse waits until a node reports this use of a machine's GPUs.
func gpuUse(l *harness.Lab, at, of *harness.Member, want string) {
	l.T.Helper()
	l.WaitFor(harness.Patience, "the cards of "+of.Name+" are at "+want, func() bool {
		var n apitype.NodeView
		return l.Ask(at, &n, "node", "show", of.Name) && n.GPUUse() == want
	})
}

func TestProcGPUsAreShared(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	leader := l.Leader()
	pc, nas := l.Others(leader)[0], l.Others(leader)[1]
	restart := func(n *harness.Member) {
		n.Kill(syscall.SIGTERM)
		n.Restart()
		upgraded(l, n)
	}
	const show = `echo "$LANJOBS_NODE ${LANJOBS_GPU-none} ${CUDA_VISIBLE_DEVICES-none} ${ROCR_VISIBLE_DEVICES-none}"`
	expect := func(want string, flags ...string) {
		t.Helper()
		if out := l.Must(pc, slices.Concat([]string{"run"}, flags, []string{"--", "sh", "-c", show})...); out != pc.Name+" "+want {
			t.Errorf("%v printed %q, not %q", flags, out, want)
		}
	}
	l.Must(leader, "node", "label", pc.Name, "gpu=rtx")
	giveCards(pc)
	pc.Flags = []string{"--slots", "6"}
	restart(pc)
	gpuUse(l, nas, pc, "0/2")
	expect(" none none", "--require", "gpu=rtx")
	expect("0,1 GPU-aaaa,GPU-bbbb none", "--gpu", "2", "--require", "gpu.vendor=nvidia")
	expect("0 GPU-aaaa none", "--gpu-memory", "8Gi")

	// Three thirds fill the large GPU exactly.
	gate := filepath.Join(l.Dir, "gate")
	l.Must(nas, "run", "--detach", "--name", "thirds", "--shards", "3", "--gpu-memory", "4Gi", "--", "sh", "-c", fmt.Sprintf("until [ -e %s ]; do sleep 0.1; done", gate))
	gpuUse(l, nas, pc, "1/2")
	l.Must(nas, "run", "--detach", "--name", "large", "--gpu-memory", "8Gi", "--", "true")
	for command, want := range map[string]string{"show large --why": "GPU 0 is taken", "node show " + pc.Name: "Large card, 12Gi: 1 reserved by", "status": " 1/2 "} {
		if out, _, _ := l.CLI(nas, "", strings.Fields(command)...); !strings.Contains(out, want) {
			t.Errorf("%s lacks %q:\n%s", command, want, out)
		}
	}
	if _, metrics := askSocket(l, nas, "GET", "/v1/metrics", nil, nil); !strings.Contains(string(metrics), `lanjobs_node_gpus_booked{node="`+pc.Name+`"} 1`) {
		t.Errorf("%s", metrics)
	}
	l.Write(gate, "")
	l.WaitFor(harness.Patience, "the job that waited has run", func() bool {
		var j apitype.JobView
		return l.Ask(nas, &j, "show", "large") && j.State == task.JobSucceeded
	})
	gpuUse(l, nas, pc, "0/2")

	pc.Flags = []string{"--gpus", "1"}
	restart(pc)
	pc.Flags = nil // the choice is kept
	restart(pc)
	gpuUse(l, nas, pc, "0/1")
	expect("1 GPU-bbbb none", "--gpu", "0.25")
}
