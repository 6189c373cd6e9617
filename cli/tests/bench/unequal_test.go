//go:build bench && linux

package bench

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
)

// TestUnequal prints the tables of `make bench-unequal`. LANJOBS_BENCH_SCALE multiplies the amount of work. It never fails because of a
// number.
func TestUnequal(t *testing.T) {
	scale := benchScale(t)
	if os.Geteuid() != 0 {
		t.Fatal("make bench-unequal needs root, for network namespaces and control groups")
	}
	t.Run("scenes", func(t *testing.T) { benchScenes(t, scale) })
	t.Run("film", func(t *testing.T) {
		needAll(t, "ffmpeg", "ffprobe")
		printHead("video", "CPU quotas", "fast machine alone", "all machines", "all / alone", "share of the summed speed", "shards")
		// The quotas of a household add up to 1.75, so that two cores suffice.
		nas := computer{name: "nas", slots: 4, cores: 0.25}
		t.Run("two", func(t *testing.T) { benchFilm(t, 100*scale, computer{name: "pc", slots: 8, cores: 1.5}, nas) })
		t.Run("three", func(t *testing.T) {
			benchFilm(t, 360*scale, computer{name: "pc", slots: 8, cores: 1}, computer{name: "laptop", slots: 4, cores: 0.5}, nas)
		})
	})
	t.Run("link", func(t *testing.T) {
		printHead("8 files", "pc alone", "with a laptop behind 20 Mbit/s", "difference", "ratio", "shards")
		t.Run("small", func(t *testing.T) { benchLink(t, scale, "small", "cksum") })
		t.Run("large", func(t *testing.T) { benchLink(t, scale, "large", "tr a b") })
	})
}

// benchScale returns the factor by which SCALE multiplies the amount of work.
func benchScale(t *testing.T) float64 {
	scale, err := strconv.ParseFloat(cmp.Or(os.Getenv("LANJOBS_BENCH_SCALE"), "1"), 64)
	if err != nil || scale <= 0 {
		t.Fatal("SCALE must be a number above 0, as in SCALE=0.1")
	}
	return scale
}

// needAll fails a benchmark that lacks a program. A skip would leave out its table in silence.
func needAll(t *testing.T, programs ...string) {
	for _, p := range programs {
		if _, err := exec.LookPath(p); err != nil {
			t.Fatalf("this part needs the program %s", p)
		}
	}
}

func printHead(columns ...string) {
	fmt.Printf("\n| %s |\n|%s\n", strings.Join(columns, " | "), strings.Repeat("---|", len(columns)))
}

// aloneAndAll times a job as the first of two new clusters: one of the first computer, and one of all.
func aloneAndAll(t *testing.T, computers []computer, job, prepare, run string) (alone, all float64, shares string) {
	measure := func(name string, computers []computer) (seconds float64) {
		if !t.Run(name, func(t *testing.T) {
			h := newHousehold(t, computers...)
			h.seconds(prepare)
			seconds = h.seconds(run)
			shares = h.shares(job)
		}) {
			t.FailNow()
		}
		return seconds
	}
	alone = measure("alone", computers[:1])
	all = measure("all", computers)
	return alone, all, shares
}

func benchFilm(t *testing.T, length float64, computers ...computer) {
	video := harness.ShellQuote(filepath.Join(t.TempDir(), "in.mp4"))
	prepare := fmt.Sprintf(`[ -e %[1]s ] || ffmpeg -nostdin -v error -f lavfi -i testsrc2=640x360:30:d=%[2]g,noise=alls=8:allf=t -f lavfi -i sine=d=%[2]g \
		-preset ultrafast -crf 26 %[1]s; cp %[1]s .`, video, length)
	alone, all, shares := aloneAndAll(t, computers, "film", prepare, "lanjobs run -q film in.mp4")
	var quotas []string
	summed := 0.0 // in units of the fast machine
	for _, c := range computers {
		quotas = append(quotas, fmt.Sprint(c.cores))
		summed += c.cores / computers[0].cores
	}
	fmt.Printf("| %.0f s | %s | %.1f s | %.1f s | %.2f | %.0f %% | %s |\n", length, strings.Join(quotas, " : "), alone, all, all/alone, 100*alone/all/summed, shares)
}

// benchLink times tasks that sleep for 2 s, and then make a result from a file with a filter.
func benchLink(t *testing.T, scale float64, results, filter string) {
	megabytes := 30 * scale
	alone, all, shares := aloneAndAll(t, []computer{{name: "pc", slots: 4}, {name: "laptop", slots: 4, rate: "20mbit"}}, "files",
		fmt.Sprintf("for i in $(seq 8); do head -c %.0f /dev/urandom >$i.raw; done", megabytes*1e6),
		fmt.Sprintf("lanjobs run -q --name files --workdir '' --each '*.raw' --results '{.}.out' -- sh -c 'sleep %g; %s <{} >{.}.out'", 2*scale, filter))
	fmt.Printf("| of %.3g MB, %s results | %.1f s | %.1f s | %+.1f s | %.2f | %s |\n", megabytes, results, alone, all, all-alone, all/alone, shares)
}
