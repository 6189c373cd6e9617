//go:build linux

package harness

import (
	"bufio"
	"bytes"
	"os/exec"
	"slices"
	"strconv"
	"testing"
)

// box is a set of namespaces of a test. What is mounted or installed in it changes nothing outside, and ends with the test.
type box struct {
	t     *testing.T
	Enter []string // a command that runs its arguments in the box
}

// NewBox runs a script in new namespaces, which are flags of unshare and nsenter, and keeps them until the test ends. It skips the test if
// the system refuses the namespaces or the script.
func NewBox(t *testing.T, namespaces []string, script string, args ...string) *box {
	t.Helper()
	flags, entry := slices.Clone(namespaces), []string{"nsenter", "--preserve-credentials"}
	if slices.Contains(namespaces, "--user") {
		flags = append(flags, "--map-root-user")
	}
	if slices.Contains(namespaces, "--pid") {
		flags = append(flags, "--kill-child", "--mount-proc")
	}
	// The shell reaps orphans while it waits. It ends when the test closes its input, or dies.
	holder := exec.Command("unshare", slices.Concat(flags, []string{"sh", "-ec", script + "\necho ready; cat; exit", "sh"}, args)...)
	var said bytes.Buffer
	holder.Stderr = &said
	in, _ := holder.StdinPipe() // these fail only after Start
	out, _ := holder.StdoutPipe()
	if err := holder.Start(); err != nil {
		t.Skipf("needs unshare: %v", err)
	}
	if line, _ := bufio.NewReader(out).ReadString('\n'); line != "ready\n" {
		_ = in.Close()
		err := holder.Wait()
		t.Skipf("this system does not allow the namespaces of the test: %v: %s", err, &said)
	}
	t.Cleanup(func() {
		_ = in.Close()
		_ = holder.Wait()
	})
	pid := strconv.Itoa(holder.Process.Pid)
	for _, flag := range namespaces {
		if flag == "--pid" { // unshare itself stays outside of this one
			flag += "=/proc/" + pid + "/ns/pid_for_children"
		}
		entry = append(entry, flag)
	}
	return &box{t, append(entry, "--target", pid)}
}
