//go:build e2e && linux

package combinations

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

func TestMain(m *testing.M) {
	harness.UseCalmTempo()
	harness.Main(m)
}

// TestCombinations plays each chosen cell on a new cluster, so that a cell does not depend on the cells before it.
func TestCombinations(t *testing.T) {
	if os.Getenv("LANJOBS_COMBINATIONS") == "" {
		t.Skip("run by: make combinations")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM) // so that Ctrl-C leaves no node behind
	t.Cleanup(stop)
	cells := chosenCells(t)
	program, programFlag := chosenProgram(t)
	for _, c := range cells {
		t.Run(c.String(), func(t *testing.T) {
			t.Parallel()
			if ctx.Err() != nil {
				t.SkipNow()
			}
			began := time.Now()
			t.Cleanup(func() {
				if t.Failed() {
					fmt.Printf("%s: FAILED. To play it again: make combinations CELLS=%[1]s%s\n", c, programFlag)
				} else {
					fmt.Printf("%s: ok, in %.0f s\n", c, time.Since(began).Seconds())
				}
			})
			newPlay(ctx, t, program, c).run()
		})
	}
}

// chosenProgram returns the program to test, and the argument of make that chooses it.
func chosenProgram(t *testing.T) (program, flag string) {
	if program := os.Getenv("LANJOBS_PROGRAM"); program != "" {
		return program, " PROGRAM=" + harness.ShellQuote(program)
	}
	program, err := harness.Binary()
	if err != nil {
		t.Fatal(err)
	}
	return program, ""
}

// cell is a kind of job, and the actions that happen to it one after the other.
type cell struct {
	kind    kind
	actions []action
	isHasty bool // the user reacts at once, perhaps before the waiting command has noticed the trouble
}

const (
	maxActions  = 3
	hastySuffix = ":hasty"
)

// String returns a name such as sync-csv:fail+rerun.
func (c cell) String() string {
	name := c.kind.name + ":" + strings.Join(task.Map(c.actions, func(a action) string { return a.name }), "+")
	if c.isHasty {
		name += hastySuffix
	}
	return name
}

func (c cell) has(name string) bool {
	return slices.ContainsFunc(c.actions, func(a action) bool { return a.name == name })
}

// isPlayable reports whether each action finds what it needs: a running job, the script's only bug, and a machine that gets work.
// A machine gets none for a while after three crashes.
func (c cell) isPlayable() bool {
	hasEnded := false
	for _, a := range c.actions {
		if hasEnded && !a.needsNoRunningJob() {
			return false
		}
		hasEnded = hasEnded || a.isLate
	}
	updates := len(filter(c.actions, action.fixesTheBug))
	crashes := len(filter(c.actions, action.crashesPC))
	return len(c.actions) <= maxActions && updates <= 1 && crashes <= 2
}

// regressionCells are sequences that have once broken a law. Few seeds draw them.
const regressionCells = `sync:power-cut+update+late-cancel:hasty sync-file:power-cut+update+late-rerun csv:ctrl-c+cancel-waiting+lost-machine
	shared:lost-machine+more-time sync-shared:lost-machine+pass-over sync-file:ctrl-c+late-update:hasty batch-keep:lost-machine+lost-machine+late-hint:hasty
	json:away+fail+late-hint csv:away+late-hint sync-inplace:rerun folders:late-rerun sync-folders:ctrl-c+cancel-job
	sync:update+late-pass-over sync-folders:update+late-pass-over`

// chosenCells returns the cells of CELLS and SEEDS. Without either, it returns each kind with each action, at both speeds, and 600 seeds.
// The regression cells come with any seeds.
func chosenCells(t *testing.T) (cells []cell) {
	names, seeds := os.Getenv("LANJOBS_CELLS"), os.Getenv("LANJOBS_SEEDS")
	if names == "" && seeds == "" {
		names, seeds = "all:all all:all:hasty", "600"
	}
	if seeds != "" {
		names += " " + regressionCells
	}
	for name := range strings.FieldsSeq(names) {
		cells = append(cells, namedCells(t, name)...)
	}
	count, countErr := strconv.ParseUint(cmp.Or(seeds, "0"), 10, 64)
	first, firstErr := strconv.ParseUint(cmp.Or(os.Getenv("LANJOBS_FIRST_SEED"), "0"), 10, 64)
	for i := uint64(0); countErr == nil && i < count; i++ {
		cells = append(cells, seededCell(first+i))
	}
	if cmp.Or(countErr, firstErr) != nil || len(cells) == 0 {
		t.Fatal("SEEDS must be a number from 1 up, and FIRST one from 0 up, as in: make combinations SEEDS=20 FIRST=0")
	}
	return cells
}

// namedCells returns the cells of KIND:ACTION+ACTION. The word all stands for each kind, or for each action.
func namedCells(t *testing.T, name string) (cells []cell) {
	plainName, isHasty := strings.CutSuffix(name, hastySuffix)
	kindName, sequence, _ := strings.Cut(plainName, ":")
	for _, k := range kinds {
		if kindName == k.name || kindName == "all" {
			cells = append(cells, cell{kind: k})
		}
	}
	for actionName := range strings.SplitSeq(sequence, "+") {
		var longer []cell
		for _, c := range cells {
			for _, a := range actions {
				if actionName == a.name || actionName == "all" {
					longer = append(longer, cell{c.kind, append(slices.Clone(c.actions), a), isHasty})
				}
			}
		}
		cells = filter(longer, cell.isPlayable)
	}
	if len(cells) == 0 {
		t.Fatalf("%q names no cell that can be played. cli/tests/combinations/README.md has the names, as in: CELLS=sync-csv:fail+rerun", name)
	}
	return cells
}

// seededCell returns the cell of a seed. Seeds take turns with one, two and three actions.
func seededCell(seed uint64) cell {
	dice := rand.New(rand.NewPCG(seed, 0))
	for {
		c := cell{kind: harness.AnyOf(dice, kinds...), isHasty: dice.IntN(2) == 0}
		for range 1 + seed%maxActions {
			c.actions = append(c.actions, harness.AnyOf(dice, actions...))
		}
		if c.isPlayable() {
			return c
		}
	}
}
