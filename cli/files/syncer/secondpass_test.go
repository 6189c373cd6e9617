package syncer

import (
	"errors"
	"testing"

	"lanjobs/node/files/filestore"
)

// processedWorld has a source that has been changed in place once, and a corrected command.
func processedWorld(t *testing.T) *world {
	w := newWorld(t, "%.src")
	w.cfg.Force, w.cfg.RetryFailed = true, true
	w.write("a.src", "1")
	w.wantRun(oneMade)
	w.work = "v"
	return w
}

func (w *world) wantMissingConsent(want Consent) {
	w.t.Helper()
	if got := w.plan.MissingConsent(); got != want {
		w.t.Fatalf("the missing consent is %+v, want %+v\n%s", got, want, &w.said)
	}
}

func TestSecondPassNeedsConsentAndStopsNoNewFile(t *testing.T) {
	for _, unpredictable := range []bool{false, true} {
		w := processedWorld(t)
		w.unpredictable = unpredictable
		w.write("b.src", "2")
		w.wantRun(Summary{Done: 1, Made: 1, Failed: 1, NewlyFailed: 1, Jobs: 1})
		w.wantMissingConsent(Consent{SkipExisting: true, SecondPass: true})
		w.wantFile("a.src", "w(1)")
		w.cfg.SecondPass = true
		w.wantRun(Summary{Done: 2, Made: 1, Jobs: 1})
		w.wantRun(Summary{Done: 2})
		w.wantFile("a.src", "v(w(1))")
		w.wantFile("b.src", "v(2)")
	}
}

func TestTrustCountsAFileThatWasChangedInPlaceAsDone(t *testing.T) {
	w := processedWorld(t)
	w.write("b.src", "2")
	w.cfg.TrustsExisting = true
	w.wantRun(Summary{Done: 2, Made: 1, Jobs: 1})
	w.cfg.TrustsExisting = false
	w.wantRun(Summary{Done: 2})
	w.wantFile("a.src", "w(1)")
	w.work = "u"
	w.wantRun(Summary{Failed: 2, NewlyFailed: 2})
}

func TestSecondPassThatNoPlanForeseesIsNotDelivered(t *testing.T) {
	for _, consent := range []Consent{{SecondPass: true}, {SkipExisting: true}} {
		w := processedWorld(t)
		w.unpredictable = true
		w.remove("a.src")
		w.write("b.src", "w(1)")
		w.wantRun(oneFailed)
		w.wantMissingConsent(Consent{SkipExisting: true, SecondPass: true})
		w.wantFile("b.src", "w(1)")
		w.wantRun(oneRefused)
		w.cfg.SecondPass, w.cfg.TrustsExisting = consent.SecondPass, consent.SkipExisting
		if consent.SecondPass {
			w.wantRun(oneMade)
			w.wantFile("b.src", "v(w(1))")
		} else {
			w.wantRun(Summary{Done: 1})
			w.wantFile("b.src", "w(1)")
		}
	}
}

func TestSecondPassIsKnownAfterAnInterruptionAtAnyStep(t *testing.T) {
	for last := 1; last <= 3; last++ { // after the submit, the task, and the note that its result is expected
		for _, losesJob := range []bool{false, true} {
			w, steps := processedWorld(t), 0
			w.cfg.SecondPass = true
			w.between = func() error {
				steps++
				if steps == last {
					return errors.New("Ctrl-C")
				}
				return nil
			}
			if _, err := w.sync(); err == nil {
				t.Fatal("the run was not interrupted")
			}
			if losesJob {
				clear(w.jobs)
			}
			w.cfg.SecondPass = false
			_, err := w.sync()
			w.must(err)
			w.wantFile("a.src", "w(1)")
			w.cfg.SecondPass = true
			_, err = w.sync()
			w.must(err)
			w.wantFile("a.src", "v(w(1))")
		}
	}
}

func TestNewContentInPlaceGetsAFirstPass(t *testing.T) {
	w := processedWorld(t)
	w.write("a.src", "2")
	w.wantRun(oneMade)
	w.wantFile("a.src", "v(2)")
}

func TestSecondPassOfAnotherCommandNeedsConsent(t *testing.T) {
	w := processedWorld(t)
	w.cfg.ManifestKey = "another command"
	w.wantRun(oneRefused)
}

func TestReceiptTellsOfAPassIfTheManifestIsLost(t *testing.T) {
	w := processedWorld(t)
	w.remove(ManifestDir)
	w.ledger.receipts[w.path("a.src")] = Receipt{Size: 4, Sum: filestore.SumOfText("w(1)"), IsInPlace: true}
	w.wantRun(oneRefused)
	w.wantRun(oneRefused)
	w.cfg.TrustsExisting = true
	w.wantRun(Summary{Done: 1})
	w.cfg.TrustsExisting = false
	w.wantRun(Summary{Done: 1})
	w.wantFile("a.src", "w(1)")
}

func TestAnyEarlierResultInPlaceNeedsASecondPass(t *testing.T) {
	w := processedWorld(t)
	w.write("a.src", "1")
	w.wantRun(oneMade)
	w.wantRun(Summary{Done: 1})
	w.write("a.src", "w(1)")
	w.wantRun(oneRefused)
	w.write("a.src", "1")
	w.work = "u"
	w.wantRun(oneMade)
	w.wantFile("a.src", "u(1)")
}
