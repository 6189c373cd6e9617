package plan_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func memoryBoard(t *testing.T, peakMB func(shard int) int, ids ...string) *listBoard {
	b := newListBoard(t, func(task.NodeID, int) task.Outcome { return worked }, ids...)
	b.peakMB = peakMB
	return b
}

func TestOnlyTasksThatFitNowhereFail(t *testing.T) {
	tier.Slow(t)
	for seed := range uint64(150) {
		r := rand.New(rand.NewPCG(seed, 0))
		ids := []string{"nas", "mini", "pc"}[:1+r.IntN(3)]
		sizes := []int{10, 350, 900, 3000, 9000, 20000}
		usual, peaks := sizes[r.IntN(len(sizes))], make([]int, listShards)
		var want []int
		for k := range peaks {
			if peaks[k] = usual; r.IntN(8) == 0 {
				peaks[k] = sizes[r.IntN(len(sizes))]
			}
			if peaks[k] > memoryMB[ids[len(ids)-1]] {
				want = append(want, k)
			}
		}
		b := memoryBoard(t, func(k int) int { return peaks[k] }, ids...)
		if failed, succeeded := b.run(5 * time.Minute); !slices.Equal(failed, want) || succeeded != listShards-len(want) {
			t.Fatalf("seed %d on %v: %d succeeded, %v failed, want %v; sizes %v", seed, ids, succeeded, failed, want, peaks)
		}
	}
}

func TestSmallMachineRunsAsManyAsFit(t *testing.T) {
	b := memoryBoard(t, func(int) int { return 350 }, "nas", "pc")
	b.run(3 * time.Second)
	b.lacks, b.memory = plan.Lacks{}, plan.NewMemory() // a new leader
	b.apply(plan.Place(b.view())...)
	if nas, pc := len(b.s.Leases.Of("nas")), len(b.s.Leases.Of("pc")); nas != 2 || pc != 4 {
		t.Errorf("nas runs %d and pc %d", nas, pc)
	}
	if r := plan.Explain(b.view(), "j", 0, listShards-1)[0]; r.Kind != plan.KindMemory || r.NeedMB != 350 {
		t.Errorf("%+v", r)
	}
	if _, succeeded := b.run(time.Minute); succeeded != listShards || b.attempts() != listShards+2 {
		t.Errorf("%d succeeded in %d attempts", succeeded, b.attempts())
	}
}

func TestOneOversizedTaskDoesNotSlowDownTheRest(t *testing.T) {
	b := memoryBoard(t, func(k int) int { return max(10, 50000*(1-k)) }, "pc")
	if failed, succeeded := b.run(20 * time.Second); len(failed) != 1 || succeeded != listShards-1 {
		t.Errorf("%d succeeded, %v failed", succeeded, failed)
	}
}

// The video recipe reports each failure of ffmpeg with such an exit code.
func TestLackOfMemoryOutweighsAnExitCodeThatMeansMissing(t *testing.T) {
	var b *listBoard
	b = newListBoard(t, func(node task.NodeID, _ int) task.Outcome {
		if len(b.s.Leases.Of(node)) > 1 {
			return task.Outcome{End: task.EndExited, ExitCode: task.NotFound, Lacks: task.Need{Kind: task.NeedMemory}}
		}
		return worked
	}, "nas")
	if failed, succeeded := b.run(2 * time.Minute); succeeded != listShards {
		t.Errorf("%d succeeded, %v failed", succeeded, failed)
	}
}
