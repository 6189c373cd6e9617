//go:build bench && linux

package bench

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

// scene is a list of items for some machines. The tasks sleep, so the times show the scheduler and not this host. No CPU probe can see
// such slowness: the first run knows nothing, and the second follows a job from which the cluster could learn.
type scene struct {
	name      string
	computers []computer
	items     []float64 // the seconds that the fastest machine needs for each; the sizes of their files are in proportion
}

func scenes() []scene {
	sleeper := func(name string, slots int, slowness float64) computer {
		return computer{name: name, slots: slots, slowness: slowness}
	}
	pc, laptop, nas := sleeper("pc", 8, 1), sleeper("laptop", 4, 2), sleeper("nas", 4, 6)
	home := []computer{pc, laptop, nas}
	return []scene{
		{"one", []computer{pc, nas}, []float64{8}},
		{"few", home, slices.Repeat([]float64{8}, 8)},
		{"many", home, slices.Repeat([]float64{6}, 72)},
		{"sizes", home, []float64{2, 3, 2, 14, 3, 2, 4, 2, 3, 2, 5, 2, 3, 4, 2, 3, 2, 6, 2, 3, 4, 2, 12, 16}},
		{"equal", []computer{sleeper("a", 2, 1), sleeper("b", 2, 1), sleeper("c", 2, 1)}, slices.Repeat([]float64{8}, 18)},
	}
}

func benchScenes(t *testing.T, scale float64) {
	needAll(t, "parallel", "awk")
	rows := make([]string, len(scenes()))
	t.Cleanup(func() {
		printHead("scene", "best machine alone", "good plan", "GNU parallel", "first run", "second run", "second / plan", "second / alone", "second / parallel", "shards")
		fmt.Print(strings.Join(rows, ""))
	})
	for i, s := range scenes() {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			rows[i] = s.play(t, scale)
		})
	}
}

// play returns the row of a scene.
func (s scene) play(t *testing.T, scale float64) string {
	h := newHousehold(t, s.computers...)
	work, slots := "read -r seconds <\"$1\"\n", 0
	var logins []string
	for _, c := range s.computers {
		work += fmt.Sprintf("[ $LANJOBS_NODE != %s ] || sleep $(awk \"BEGIN {print $seconds * %g}\")\n", c.name, c.slowness*scale)
		logins = append(logins, fmt.Sprintf("%d/sh ssh %s", c.slots, c.name))
		slots += c.slots
	}
	h.Write(filepath.Join(h.Dir, "work"), work+`echo $LANJOBS_NODE >"$2"`)
	// GNU parallel pays neither for a login nor for sending files.
	h.Write(filepath.Join(h.Dir, "ssh"), `export LANJOBS_NODE=$1; shift; [ "$1" != -- ] || shift; exec sh -c "$*"`)
	run := func(name string, items []float64) float64 {
		files := "rm -rf in *.done; mkdir in\n"
		for i, seconds := range items {
			files += fmt.Sprintf("(echo %g; head -c %.0f /dev/urandom) >in/%03d\n", seconds, seconds*10_000, i)
		}
		h.seconds(files)
		return h.seconds("lanjobs run -q --name " + name + " --workdir '' --files work --each 'in/*' --results '{/}.done' -- sh -e work {} {/}.done")
	}
	first := run("first", s.items)
	run("lesson", slices.Repeat([]float64{2, 3}, 2*slots))
	second := run("second", s.items)
	parallel := h.seconds("parallel -S '" + strings.Join(logins, ",") + "' sh -e work {} {/}.done ::: in/*")

	alone := scale * slices.Min(task.Map(s.computers, func(c computer) float64 { return finish(s.items, c) }))
	longestFirst := slices.SortedFunc(slices.Values(s.items), func(a, b float64) int { return cmp.Compare(b, a) })
	plan := scale * finish(longestFirst, s.computers...)
	return fmt.Sprintf("| %s | %.1f s | %.1f s | %.1f s | %.1f s | %.1f s | %.2f | %.2f | %.2f | %s |\n",
		s.name, alone, plan, parallel, first, second, second/plan, second/alone, second/parallel, h.shares("second"))
}

// finish computes when the last item ends if each, in their order, takes the slot in which it would end first.
func finish(items []float64, computers ...computer) (end float64) {
	type slot struct{ free, slowness float64 }
	var slots []*slot
	for _, c := range computers {
		for range c.slots {
			slots = append(slots, &slot{slowness: c.slowness})
		}
	}
	for _, seconds := range items {
		ends := func(s *slot) float64 { return s.free + seconds*s.slowness }
		best := slices.MinFunc(slots, func(a, b *slot) int { return cmp.Compare(ends(a), ends(b)) })
		best.free = ends(best)
		end = max(end, best.free)
	}
	return end
}
