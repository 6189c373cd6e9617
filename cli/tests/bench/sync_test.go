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

// TestSync prints the rows of `make bench-sync`. It fails for wrong results, but never because of a number.
func TestSync(t *testing.T) {
	systemtest.NeedPrograms(t, "time")
	const line = `env -u GOGC time -f %M -o peak lanjobs run --sync --each 'in/**/*.jpg' --results 'out/{}' -- cp {} out/{} 2>said`
	library := func(t *testing.T, thousands int) speedLab {
		l, w := harness.LAN(t)
		w.Host("a")
		l.Start()
		s := speedLab{l}
		s.at("a", fmt.Sprintf(`for d in $(seq %d); do mkdir -p in/$d; for f in $(seq 1000); do echo $d $f >in/$d/IMG_$f.jpg; done; done`, thousands))
		return s
	}
	peak := func(s speedLab) string { return strings.TrimSpace(repo.ReadText(s.T, s.Dir, "peak")) }
	t.Run("unchanged", func(t *testing.T) {
		s := library(t, 100)
		s.at("a", "mkdir out; cp -r in out/")
		took := s.at("a", strings.Replace(line, "--sync", "--sync --skip-existing", 1))
		fmt.Printf("| adopt 100,000 results | %.1f s | %s kB |\n", took.Seconds(), peak(s))
		var theirs, ours []time.Duration
		for range 7 {
			theirs = append(theirs, s.at("a", `find in -name '*.jpg' -printf '%p %s %T@\n' >/dev/null`))
			ours = append(ours, s.at("a", line))
			s.at("a", `grep -q '100,\?000 files up to date\.' said`)
		}
		fmt.Printf("| check 100,000 unchanged files | %.2f s, %.1f times find | %s kB |\n", median(ours).Seconds(), median(ours).Seconds()/median(theirs).Seconds(), peak(s))
		took = s.at("a", "echo new >in/new.jpg; "+line)
		fmt.Printf("| the same with one new file | %.1f s | %s kB |\n", took.Seconds(), peak(s))
	})
	t.Run("rows", func(t *testing.T) {
		const sweep = `env -u GOGC time -f %M -o peak lanjobs run --sync --here --csv grid.csv `
		const command = ` -- echo '{"loss": {seed}}' >answers 2>said`
		s := library(t, 0)
		s.at("a", `{ echo lr,depth,seed; seq -f '0.1,8,%.0f' 100000; } >grid.csv`)
		took := s.at("a", sweep+"-k"+command)
		fmt.Printf("| first run with 100,000 rows | %.0f s | %s kB |\n", took.Seconds(), peak(s))
		for _, output := range []string{"", "-k", "-o csv"} {
			var times []time.Duration
			for range 5 {
				times = append(times, s.at("a", sweep+output+command))
				s.at("a", `grep -q '100,\?000 rows up to date\.' said`)
			}
			fmt.Printf("| check 100,000 unchanged rows %s | %.2f s | %s kB |\n", output, median(times).Seconds(), peak(s))
		}
		took = s.at("a", "echo 0.1,8,100001 >>grid.csv; "+sweep+"-k"+command)
		s.at("a", `seq -f '{"loss": %.0f}' 100001 | cmp - answers`)
		fmt.Printf("| the same with one new row, and -k | %.1f s | %s kB |\n", took.Seconds(), peak(s))
	})
	t.Run("first", func(t *testing.T) {
		s := library(t, 21)
		took := s.at("a", line)
		s.at("a", "diff -r in out/in")
		fmt.Printf("| first run with 21,000 files | %.0f s | %s kB |\n", took.Seconds(), peak(s))
	})
}
