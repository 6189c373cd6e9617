//go:build e2e && linux

package cli_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/container/podmantest"
)

// TestNetContainerEndsWithItsLease: when the next attempt starts, no process of the last one's container is left. The nodes share a podman.
func TestNetContainerEndsWithItsLease(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(*network, *member){
		"cable":   (*network).cut,
		"kill -9": func(_ *network, n *member) { n.kill(syscall.SIGKILL) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l, w := lan(t)
			out := filepath.Join(l.dir, "out")
			// The processes of a container: its init, and one that hides from the guard.
			patterns := []string{"^/.lanjobs/lanjobs.guard.container-init." + l.dir + "/", "^/bin/sh.-c.*hidden." + l.dir + "/"}
			search := func(patterns ...string) string {
				return "grep -alsE '" + strings.Join(patterns, "|") + "' /proc/[0-9]*/cmdline"
			}
			// Before a container is made, the hook lists the processes of earlier ones.
			podman := podmantest.New(t, l.exe, fmt.Sprintf(`[ "$1" != run ] || %s >> %s/overlap`, search(patterns...), out))
			if err := os.Mkdir(out, 0o700); err != nil {
				t.Fatal(err)
			}
			for _, name := range []string{"a", "b", "c"} {
				n := w.host(name)
				n.wrap = append([]string{"nsenter", "--net=/run/netns/" + n.space, "env"}, podman.Env...) // ip netns exec would hide the control groups
			}
			l.start()
			id := l.submit(l.nodes[0], fmt.Sprintf(`name: contained
image: %s
workdir: %s
lease: {ttl: %s}
run: |
  if [ -e "$LANJOBS_CHECKPOINT" ]; then echo "after $(cat "$LANJOBS_CHECKPOINT")" > resumed; exit; fi
  trap '' TERM
  env -i /bin/setsid /bin/sh -c 'while :; do /bin/sleep 600; done # hidden' "$PWD/" &
  echo "$LANJOBS_NODE" | lanjobs task checkpoint
  echo "$LANJOBS_NODE" > first
  wait
`, podmantest.Image, out, shortLease))
			read := func(name string) string { text, _ := os.ReadFile(filepath.Join(out, name)); return string(text) }
			l.waitFor(2*patience, "the first attempt runs", func() bool { return strings.HasSuffix(read("first"), "\n") })
			for _, pattern := range patterns {
				l.waitFor(patience, "the search finds a process of the running container: "+pattern, func() bool {
					found, _ := l.command("sh", "-c", search(pattern))
					return strings.HasPrefix(found, "/proc/")
				})
			}
			lost := l.node(strings.TrimSpace(read("first")))
			lose(w, lost)
			other := l.nodes[0]
			if other == lost {
				other = l.nodes[1]
			}
			l.ends(other, id, task.JobSucceeded, 2*patience)
			if read("overlap") != "" || read("resumed") != "after "+lost.name+"\n" {
				t.Errorf("resumed %q, while these ran: %s", read("resumed"), read("overlap"))
			}
		})
	}
}

// A machine without a card never refuses a command that needs one, so run must not wait for its answer.
func TestProcRunEndsWhenAllMachinesWithCardsHaveRefused(t *testing.T) {
	t.Parallel()
	l := cluster(t)
	l.must(l.node("a"), "node", "label", "b", "gpu=true")
	if _, diag, code := l.cli(l.node("a"), "item\n", "run", "--gpu", "1", "--lines", "-", "--", "no-such-program"); code != 1 || !strings.Contains(diag, "no other machine") {
		t.Errorf("exit %d: %s", code, diag)
	}
}
