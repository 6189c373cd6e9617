package syncer

import (
	"context"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

var oneDoubtful = Summary{Doubtful: 1}

// halfWorld has one source, whose result another program has not finished. The user trusts it, as earlier releases did.
func halfWorld(t *testing.T) *world {
	w := newWorld(t, "%.out")
	w.cfg.RetryFailed, w.cfg.TrustsExisting = true, true
	w.write("a.src", "1")
	w.write("a.out", "half")
	return w
}

func TestResultIsCheckedOnceAndAgainAfterAChange(t *testing.T) {
	w := halfWorld(t)
	w.wantRun(Summary{Done: 1}) // as 0.7.0 has adopted it
	var checks atomic.Int32
	w.checker = textChecker{onCheck: func() { checks.Add(1) }}
	w.wantRun(oneDoubtful)
	w.wantRun(oneDoubtful)
	w.write("a.out", "finished")
	w.wantRun(Summary{Done: 1})
	w.wantRun(Summary{Done: 1})
	if checks.Load() != 2 || w.started > 0 {
		t.Errorf("%d checks, and %d items have run", checks.Load(), w.started)
	}
}

// 0.7.0 marks a changed result, and leaves the note as it is.
func TestVerdictDoesNotOutlastAChangeThatAnEarlierReleaseHasSeen(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.checker = textChecker{}
	w.wantRun(Summary{Done: 1})
	w.write("a.out", "w(123")
	w.checker = nil
	w.wantRun(Summary{Done: 1})
	w.checker = textChecker{}
	w.wantRun(oneDoubtful)
}

func TestOnlyAPersonWhoKeepsTheFileRedoesADoubtfulResult(t *testing.T) {
	w := halfWorld(t)
	w.checker, w.cfg.Force = textChecker{}, true
	w.cfg.RetryFailed = false
	w.wantRun(oneDoubtful)
	w.cfg.RetryFailed, w.cfg.KeepFor = true, new(time.Duration(0))
	w.wantRun(oneDoubtful)
	w.cfg.KeepFor = nil
	w.wantRun(oneMade)
	w.wantKept("half")
}

func TestDryRunRecordsNoVerdict(t *testing.T) {
	w := halfWorld(t)
	w.wantRun(Summary{Done: 1})
	before := w.read(w.recordName())
	w.checker, w.cfg.DryRun = textChecker{}, true
	w.wantRun(oneDoubtful)
	w.wantFile(w.recordName(), before)
}

func TestOnlyDamageStaysInDoubtWithoutTheSource(t *testing.T) {
	w := halfWorld(t)
	w.checker = textChecker{}
	w.wantRun(oneDoubtful)
	w.must(os.Rename(w.path("a.src"), w.path("away")))
	w.wantRun(Summary{})
	w.must(os.Rename(w.path("away"), w.path("a.src")))
	w.wantRun(oneDoubtful)
	w.remove("a.src")
	w.write("a.out", "w(")
	w.wantRun(oneDoubtful)
	w.wantRun(oneDoubtful)
	w.remove("a.out")
	w.wantRun(Summary{})
}

func TestSourceThatMayBeCutOffIsInDoubtUntilItIsAccepted(t *testing.T) {
	w := newWorld(t, "%.out")
	w.checker, w.cfg.RetryFailed, w.cfg.Force = textChecker{}, true, true
	w.write("a.src", "1…")
	madeInDoubt := Summary{Doubtful: 1, Made: 1, MadeInDoubt: 1, Jobs: 1}
	w.wantRun(madeInDoubt)
	w.wantRun(oneDoubtful)
	w.checker = textChecker{accepts: true}
	w.wantRun(Summary{Done: 1})
	w.checker = textChecker{}
	w.must(os.Rename(w.path("a.src"), w.path("b.src")))
	w.must(os.Rename(w.path("a.out"), w.path("b.out")))
	w.wantRun(Summary{Done: 1})
	w.write("b.src", "22…")
	w.wantRun(madeInDoubt)
}

// An interrupted copy of the library may cut a source where its format does not show that.
func TestSourceThatHasShrunkIsInDoubt(t *testing.T) {
	w := newWorld(t, "%.out")
	w.checker, w.cfg.RetryFailed = textChecker{}, true
	whole := strings.Repeat("1", 3*headSampleBytes)
	madeInDoubt := Summary{Doubtful: 1, Made: 1, MadeInDoubt: 1, Jobs: 1}
	for _, step := range []struct {
		source      string
		first, next Summary
	}{
		{whole, oneMade, Summary{Done: 1}},
		{whole[:headSampleBytes+1], madeInDoubt, oneDoubtful},
		{whole[:2*headSampleBytes], madeInDoubt, oneDoubtful}, // the copy was interrupted again
		{whole, oneMade, Summary{Done: 1}},
		{strings.Repeat("2", 2*headSampleBytes), oneMade, Summary{Done: 1}}, // a camera has used the name again
		{strings.Repeat("2", headSampleBytes), madeInDoubt, oneDoubtful},
	} {
		w.write("a.src", step.source)
		w.wantRun(step.first)
		w.wantRun(step.next)
	}
	w.checker = textChecker{accepts: true}
	w.wantRun(Summary{Done: 1})
	w.checker = textChecker{}
	w.wantRun(Summary{Done: 1})
}

// alwaysDamaged stands for a flaw that a result has got from its source.
type alwaysDamaged struct{ textChecker }

func (alwaysDamaged) CheckResult(context.Context, string, string) Doubt {
	return Doubt{Damaged, "is odd"}
}

func TestResultThatIsAsItWasDeliveredIsNotInDoubt(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.checker = alwaysDamaged{}
	w.wantRun(Summary{Done: 1})
	w.write("a.out", "w(2)")
	w.wantRun(oneDoubtful)
}

func TestEmptyResultOfAnyCommandIsInDoubt(t *testing.T) {
	w := halfWorld(t)
	w.write("a.out", "")
	w.write("empty.src", "")
	w.write("empty.out", "")
	for _, adopted := range []int{1, 0} {
		w.wantRun(Summary{Done: 1, Doubtful: 1})
		if doubts := w.plan.Doubts(); w.plan.Adopted() != adopted || !strings.HasSuffix(doubts[0].Result, "a.out") {
			t.Errorf("%d are adopted, and %+v in doubt", w.plan.Adopted(), doubts)
		}
	}
	w.cfg.Force = true
	w.wantRun(Summary{Done: 2, Made: 1, Jobs: 1})
	w.cfg.Force = false
	w.write("a.out", "")
	w.wantRun(Summary{Done: 1, Doubtful: 1})
	w.wantRun(Summary{Done: 1, Doubtful: 1})
}
