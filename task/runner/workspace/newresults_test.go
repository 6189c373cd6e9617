package workspace

import (
	"context"
	"strings"
	"testing"

	"lanjobs/task"
)

// mustWrite returns the workspace of a task with one result pattern, which is named after its item.
func mustWrite(t *testing.T, pattern string, required NewResults, inputs ...string) *Workspace {
	patterns := []string{pattern}
	required.Patterns = patterns
	w := &Workspace{Dir: t.TempDir(), Results: patterns, Folders: FolderPatterns(patterns, nil), NewResults: required, Common: inputs}
	write(t, w, 2020, inputs...)
	w.NoteStart()
	w.NoteCommon()
	return w
}

func isNotWritten(err error) bool {
	return err != nil && strings.Contains(err.Error(), "did not write out/a")
}

func TestAnOldFileIsNoResultOfAnItem(t *testing.T) {
	for pattern, old := range map[string]string{"out/a.txt": "out/a.txt", "out/a": "out/a/1", "out/a-*": "out/a-1"} {
		w, c := mustWrite(t, pattern, NewResults{}, old), &notingCarrier{}
		if err := w.SaveAll(t.Context(), c); !isNotWritten(err) {
			t.Errorf("%s: got %v, want an error that names the old file", pattern, err)
		}
		if err := w.SaveFailed(t.Context(), c); err != nil {
			t.Fatal(err)
		}
		c.check(t, "", "")
		write(t, w, 2021, old)
		saved(t, w).check(t, old, "")
	}
}

func TestAnOldFileDoesNotSatisfyAListInBraces(t *testing.T) {
	w := mustWrite(t, "out/a.png", NewResults{}, "out/a.png")
	w.Results = []string{"out/a.jpg", "out/a.png"}
	w.Optional, w.OneOf = w.Results, [][]string{w.Results}
	if err := w.SaveAll(t.Context(), &notingCarrier{}); !isNotWritten(err) {
		t.Errorf("got %v, want an error that names the old file", err)
	}
}

func TestSomeInputsMayBeResultsAsTheyAre(t *testing.T) {
	optional := mustWrite(t, "out/a", NewResults{}, "out/a")
	optional.Optional = optional.Results
	for why, w := range map[string]*Workspace{
		"optional":         optional,
		"named literally":  mustWrite(t, "out/a", NewResults{Exempt: []string{"out/a"}}, "out/a"),
		"of another stage": mustWrite(t, "out/a", NewResults{Produced: []string{"out/a"}}, "out/a"),
	} {
		if err := w.SaveAll(t.Context(), &notingCarrier{}); err != nil {
			t.Errorf("%s: got %v, want success", why, err)
		}
	}
}

func TestEachItemOfABatchMustWriteItsResult(t *testing.T) {
	c := itemCarrier{Carrier: &notingCarrier{}, names: [][]string{{"out/a2"}}}
	w := mustWrite(t, "out/${LANJOBS_ITEM}", NewResults{}, "out/a1")
	for _, item := range []string{"a1", "a2"} { // one old file is common, and one comes with its item
		w.SetItem([]task.KV{{Name: "LANJOBS_ITEM", Value: item}})
		if _, err := w.FetchItem(t.Context(), c, t.TempDir(), 0); err != nil {
			t.Fatal(err)
		}
		err := w.FinishItem(t.Context(), c, func(context.Context, []task.File, []task.NodeID) error { return nil })
		if !isNotWritten(err) {
			t.Errorf("%s: got %v, want an error that names the old file", item, err)
		}
	}
}
