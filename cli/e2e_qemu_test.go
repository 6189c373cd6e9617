//go:build e2e && linux

package cli_test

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

	"lanjobs/task"
)

// emulators lets the kernel start ARM programs with qemu. A node needs that, because it and its tasks start lanjobs again. Since Linux 6.7,
// each user namespace has its own table of such rules; earlier kernels refuse the mount. A rule matches the machine in the ELF header.
const emulators = `
	mkdir "$1/binfmt"; mount -t binfmt_misc none "$1/binfmt"
	printf '%s' ":arm:M:16:\x02\x00\x28\x00::$(command -v qemu-arm-static):F" > "$1/binfmt/register"
	printf '%s' ":arm64:M:16:\x02\x00\xb7\x00::$(command -v qemu-aarch64-static):F" > "$1/binfmt/register"`

// TestARMCluster runs a cluster of a 32-bit ARM machine, a 64-bit one and this machine. It is slow, so make arm runs it. It needs a machine
// that is otherwise idle: an emulated node that gets a twentieth of a processor exceeds transport.DialTimeout.
func TestARMCluster(t *testing.T) {
	needPrograms(t, "qemu-arm-static", "qemu-aarch64-static")
	l := newLab(t)
	b := newBox(t, []string{"--user", "--mount"}, emulators, l.dir)
	for i, arch := range []string{"arm", "arm64"} {
		n := l.add(arch, fmt.Sprintf("127.0.0.%d:%d", i+1, l.port))
		n.wrap, n.exe = b.enter, filepath.Join(l.dir, "for-"+arch, "lanjobs")
		n.flags = []string{"--tempo", "5"} // under qemu, a restarted node cannot connect as fast as it would call elections
		build := exec.Command("go", "build", "-o", n.exe, ".")
		build.Dir, build.Env = "..", append(os.Environ(), "GOARCH="+arch)
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	emulated, native := slices.Clone(l.nodes), l.add("native", fmt.Sprintf("127.0.0.3:%d", l.port))
	l.start()

	for _, n := range emulated {
		if !slices.ContainsFunc(l.status(native).Nodes, func(v task.NodeView) bool { return v.Name == n.name && v.Arch == n.name }) {
			t.Fatalf("%s does not run as that system", n.name)
		}
		content := l.randomFile("in.bin", 3<<20)
		l.must(native, "run", "--on", n.name, "--files", "in.bin", "--results", n.name+".bin", "--", "cp", "in.bin", n.name+".bin")
		l.hasFile(n.name+".bin", content)

		// The ARM command reads numbers beyond 32 bits, and its node stores them and hands them to a task.
		l.write(filepath.Join(l.dir, "large.yaml"), "name: large\nshards: {range: 5000000000-14999999999, size: 5000000000}\ntimeout: 60d\n"+
			"placement: {require: [node="+n.name+"]}\nrun: echo from $LANJOBS_RANGE_START to $LANJOBS_RANGE_LAST\n")
		out, code := l.command(slices.Concat(b.enter, []string{n.exe, "run", "--data-dir", n.dir, filepath.Join(l.dir, "large.yaml")})...)
		if code != 0 || !strings.Contains(out, "from 5000000000 to 9999999999") || !strings.Contains(out, "from 10000000000 to 14999999999") {
			t.Errorf("%s: exit %d: %s", n.name, code, out)
		}

		// The task outlives its node, and the new node takes it over from the guard. A stop ends it, and it continues from its checkpoint.
		job := "steps-" + n.name
		id := l.submit(n, l.file(job, lease(2*time.Minute)+"\nplacement: {require: [node="+n.name+"]}", steps))
		l.saved(job, 2)
		l.renewed(id, 2*time.Minute)
		for i, sig := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
			n.kill(sig)
			n.restart()
			l.readies(native, 3, patience)
			l.saved(job, l.ledger.count(job, "saved")+2)
			if starts := l.ledger.count(job, "start"); starts != i+1 {
				t.Fatalf("%s was started %d times after %s", job, starts, sig)
			}
		}
		l.resumed(job, "")
		l.open(job)
		l.ends(native, id, task.JobSucceeded, patience)
	}

	// The two ARM machines are a majority, and one of them leads.
	native.poweroff()
	id := l.submit(emulated[0], "name: alone\nshards: 4\nrun: lanjobs task output shard $LANJOBS_SHARD\n")
	l.ends(emulated[1], id, task.JobSucceeded, patience)
}
