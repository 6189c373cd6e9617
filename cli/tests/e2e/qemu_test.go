//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest"
)

// emulators lets the kernel start ARM programs with qemu. A node needs that, because it and its tasks start lanjobs again. Since Linux 6.7,
// each user namespace has its own table of such rules; earlier kernels refuse the mount. A rule matches the machine in the ELF header.
const emulators = `
	mkdir "$1/binfmt"; mount -t binfmt_misc none "$1/binfmt"
	printf '%s' ":arm:M:16:\x02\x00\x28\x00::$(command -v qemu-arm-static):F" > "$1/binfmt/register"
	printf '%s' ":arm64:M:16:\x02\x00\xb7\x00::$(command -v qemu-aarch64-static):F" > "$1/binfmt/register"`

// TestARMCluster runs a cluster of a 32-bit ARM machine, a 64-bit one and this machine. It is slow, so make arm runs it. It needs a machine
// that is otherwise idle: an emulated node that gets a twentieth of a CPU exceeds transport.DialTimeout.
func TestARMCluster(t *testing.T) {
	systemtest.NeedPrograms(t, "qemu-arm-static", "qemu-aarch64-static")
	l := harness.NewLab(t)
	b := harness.NewBox(t, []string{"--user", "--mount"}, emulators, l.Dir)
	for i, arch := range []string{"arm", "arm64"} {
		n := l.Add(arch, fmt.Sprintf("127.0.0.%d:%d", i+1, l.Port))
		n.Wrap, n.Exe = b.Enter, filepath.Join(l.Dir, "for-"+arch, "lanjobs")
		build := exec.Command("go", "build", "-o", n.Exe, ".")
		build.Dir, build.Env = repo.Root, append(os.Environ(), "GOARCH="+arch)
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	emulated, native := slices.Clone(l.Nodes), l.Add("native", fmt.Sprintf("127.0.0.3:%d", l.Port))
	l.Start()

	for _, n := range emulated {
		if !slices.ContainsFunc(l.Status(native).Nodes, func(v apitype.NodeView) bool { return v.Name == n.Name && v.Arch == n.Name }) {
			t.Fatalf("%s does not run as that system", n.Name)
		}
		content := l.RandomFile("in.bin", 3<<20)
		l.Must(native, "run", "--on", n.Name, "--files", "in.bin", "--results", n.Name+".bin", "--", "cp", "in.bin", n.Name+".bin")
		hasFile(l, n.Name+".bin", content)

		// The ARM command reads numbers beyond 32 bits, and its node stores them and hands them to a task.
		l.Write(filepath.Join(l.Dir, "large.yaml"), "name: large\nshards: {range: 5000000000-14999999999, size: 5000000000}\ntimeout: 60d\n"+
			"placement: {require: [node="+n.Name+"]}\nrun: echo from $LANJOBS_RANGE_START to $LANJOBS_RANGE_LAST\n")
		out, code := l.Command(slices.Concat(b.Enter, []string{n.Exe, "run", "--data-dir", n.Dir, filepath.Join(l.Dir, "large.yaml")})...)
		if code != 0 || !strings.Contains(out, "from 5000000000 to 9999999999") || !strings.Contains(out, "from 10000000000 to 14999999999") {
			t.Errorf("%s: exit %d: %s", n.Name, code, out)
		}

		// The task outlives its node, and the new node takes it over from the guard. A stop ends it, and it continues from its checkpoint.
		job := "steps-" + n.Name
		id := l.Submit(n, l.File(job, harness.Lease(2*time.Minute)+"\nplacement: {require: [node="+n.Name+"]}", harness.Steps))
		awaitSaved(l, job, 2)
		l.Renewed(id, 2*time.Minute)
		for i, sig := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
			n.Kill(sig)
			n.Restart()
			readies(l, native, 3, harness.Patience)
			awaitSaved(l, job, l.Ledger.Count(job, "saved")+2)
			if starts := l.Ledger.Count(job, "start"); starts != i+1 {
				t.Fatalf("%s was started %d times after %s", job, starts, sig)
			}
		}
		resumed(l, job, "")
		l.Open(job)
		l.Ends(native, id, task.JobSucceeded, harness.Patience)
	}

	// The two ARM machines are a majority, and one of them leads.
	native.Poweroff()
	id := l.Submit(emulated[0], "name: alone\nshards: 4\nrun: lanjobs task output shard $LANJOBS_SHARD\n")
	l.Ends(emulated[1], id, task.JobSucceeded, harness.Patience)
}
