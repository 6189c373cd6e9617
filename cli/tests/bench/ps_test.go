//go:build bench && linux

package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
)

const (
	psMachines = 20
	psSlots    = 25
	psTasks    = psMachines * psSlots
	psRounds   = 11
	psLimit    = time.Second
)

// TestPs prints the table of `make bench-ps`. All nodes share one list of processes here, so each reads twenty times as many tasks as it
// would on a machine of its own. It fails if a task lacks its facts, or if the median of ps -o wide is not below psLimit.
func TestPs(t *testing.T) {
	l := harness.NewLabFor(t, newBench(t).exe)
	startPsMachines(l)
	asked := l.Nodes[psMachines-1] // it does not lead, so each request is forwarded
	lines := strings.Repeat("3600\n", psTasks)
	// A small reservation of CPU lets all slots fill, however few cores the host has.
	_, diag, code := l.CLI(asked, lines, "run", "--detach", "--name", "naps", "--workdir=", "--set", "resources.cpu=0.01", "--lines", "-", "--", "sh", "-c", "echo asleep; exec sleep {}")
	if code != 0 {
		t.Fatalf("run: exit code %d\n%s", code, diag)
	}
	l.WaitFor(5*time.Minute, "all tasks run and have printed", func() bool {
		harness.Pause(time.Second) // asking more often would slow their starts
		return measuredRows(l.Must(asked, "ps", "-o", "wide")) == psTasks
	})

	var plain, wide []time.Duration
	for range psRounds {
		start := time.Now()
		l.Must(asked, "ps")
		plain = append(plain, time.Since(start))
		start = time.Now()
		table := l.Must(asked, "ps", "-o", "wide")
		wide = append(wide, time.Since(start))
		if rows := measuredRows(table); rows != psTasks {
			t.Errorf("only %d of %d tasks have all their facts", rows, psTasks)
		}
	}
	l.Must(asked, "cancel", "naps", "--yes", "--grace", "0")

	fmt.Printf("`make bench-ps` on %s:\n", machine())
	printHead(fmt.Sprintf("%d running tasks on %d machines", psTasks, psMachines), fmt.Sprint("median of ", psRounds), "slowest")
	fmt.Printf("| `lanjobs ps` | %s | %s |\n", ms(median(plain)), ms(slices.Max(plain)))
	fmt.Printf("| `lanjobs ps -o wide` | %s | %s |\n", ms(median(wide)), ms(slices.Max(wide)))
	if took := median(wide); took >= psLimit {
		t.Errorf("ps -o wide takes %s", took)
	}
}

// startPsMachines founds a cluster on loopback, and lets the other machines join one by one.
func startPsMachines(l *harness.Lab) {
	start := func(number int, command ...string) *harness.Member {
		n := l.Add(fmt.Sprintf("pc%02d", number), fmt.Sprintf("127.0.0.%d:%d", number, l.Port))
		n.Spawn(append(command, "--foreground", "--node-name", n.Name, "--listen", n.Listen, "--slots", strconv.Itoa(psSlots))...)
		l.WaitFor(time.Minute, n.Name+" has registered", func() bool { return n.Logged("registered") })
		return n
	}
	first := start(1, "init", "--name", "home")
	token := filepath.Join(l.Dir, "token")
	text := l.Must(first, "token", "create", "-q", "--uses", strconv.Itoa(psMachines))
	if err := os.WriteFile(token, []byte(text), 0o600); err != nil {
		l.T.Fatal(err)
	}
	for number := 2; number <= psMachines; number++ {
		start(number, "join", first.Peer, "--token-file", token)
	}
}

// measuredRows counts the rows of ps -o wide that end in a CPU time, a memory and the age of the last output.
func measuredRows(table string) (rows int) {
	for line := range strings.Lines(table) {
		words := strings.Fields(line)
		facts := words[max(len(words)-3, 0):]
		if len(facts) == 3 && strings.HasSuffix(facts[1], "MiB") && !slices.Contains(facts, "-") {
			rows++
		}
	}
	return rows
}
