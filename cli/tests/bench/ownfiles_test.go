//go:build bench && linux

package bench

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
)

// TestRowFiles prints the row of `make bench-rows`: a table whose rows name two files each, beside --each on the same files. It fails if a
// task gets other files than its own, or if too many bytes are sent, but never because of a time.
func TestRowFiles(t *testing.T) {
	const rows, mostSent = 200, 1.1
	scale := benchScale(t)
	size := int(20e6 * scale)
	l, w := harness.LAN(t)
	for _, name := range []string{"a", "b", "c"} {
		w.Must("tc", "-n", w.Host(name).Space, "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "1gbit", "burst", "1m", "latency", "20ms")
	}
	l.Start()
	s := speedLab{l}
	s.at("a", fmt.Sprintf(`mkdir data; echo id,r1,r2 >samples.csv
		for id in $(seq %d); do
			for r in 1 2; do head -c %d /dev/urandom >data/${id}_$r.fq; done
			echo $id,data/${id}_1.fq,data/${id}_2.fq >>samples.csv
		done`, rows, size))
	// run returns the time of a line, and the bytes that machine a has sent meanwhile as a multiple of the inputs.
	run := func(line string) (time.Duration, float64) {
		const count = "cat /sys/class/net/eth0/statistics/tx_bytes"
		took := s.at("a", fmt.Sprintf(`before=$(%s); lanjobs run --require 'node!=a' --workdir '' %s; echo $(($(%[1]s) - before)) >sent`, count, line))
		sent, err := strconv.ParseFloat(strings.TrimSpace(repo.ReadText(t, s.Dir, "sent")), 64)
		if err != nil {
			t.Fatal(err)
		}
		return took, sent / float64(2*rows*size)
	}
	each, sentByEach := run(`--each 'data/*' -- sh -c 'test "$(echo data/*)" = {}'`)
	table, sentByTable := run(`--csv samples.csv --files '{r1}' --files '{r2}' -- sh -c 'test "$(echo data/*)" = "{r1} {r2}"'`)
	fmt.Printf("| %d rows of two files of %g MB at 1 Gbit/s | %.1f s, %.2f times the bytes | `--each` %.1f s, %.2f times the bytes | %.1f |\n",
		rows, float64(size)/1e6, table.Seconds(), sentByTable, each.Seconds(), sentByEach, table.Seconds()/each.Seconds())
	if sentByTable < 1 || sentByTable > mostSent {
		t.Errorf("%.2f times the inputs were sent", sentByTable)
	}
}
