//go:build bench && linux

package bench

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest"
)

// TestPipe prints the rows of `make bench-pipe`. It fails for wrong output, but never because of a number.
func TestPipe(t *testing.T) {
	systemtest.NeedPrograms(t, "parallel", "gzip", "time", "go")
	oneNode := func(t *testing.T) speedLab {
		l, w := harness.LAN(t)
		w.Host("a")
		l.Start()
		return speedLab{l}
	}
	t.Run("gzip", func(t *testing.T) {
		s := oneNode(t)
		var theirs, ours []time.Duration
		for turn := range 3 { // with other line numbers, so that the node has none of the blocks yet
			s.at("a", fmt.Sprintf(`for n in 1 2 3 4 5 6; do find "$(go env GOROOT)/src/" -name '*.go' -type f -exec cat {} +; done | nl -v %d | head -c 500000000 >in`, turn))
			theirs = append(theirs, s.at("a", "cat in | parallel --pipe -k --block 10M gzip >theirs"))
			ours = append(ours, s.at("a", "cat in | lanjobs run --pipe -- gzip >ours"))
			s.at("a", "cmp theirs ours")
		}
		fmt.Printf("| gzip of 500 MB | GNU parallel %.1f s | lanjobs %.1f s | %.0f %% of its rate |\n",
			median(theirs).Seconds(), median(ours).Seconds(), 100*median(theirs).Seconds()/median(ours).Seconds())
	})
	for _, flag := range []string{"--pipe", "--stdin"} {
		t.Run("memory"+flag, func(t *testing.T) {
			s := oneNode(t)
			took := s.at("a", `mkfifo sent; cksum <sent >want &
				seq 999999999 | head -c 5000000000 | tee sent | env time -f %M -o peak lanjobs run `+flag+` -- cat | cksum >got; wait; cmp want got`)
			fmt.Printf("| 5 GB through `%s -- cat` | %.0f s | command %s kB | node %d MB |\n",
				flag, took.Seconds(), strings.TrimSpace(repo.ReadText(t, s.Dir, "peak")), peakMemory(s.Node("a")))
		})
	}
}
