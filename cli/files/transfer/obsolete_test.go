package transfer

import (
	"cmp"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// fetch copies the results of a job that has succeeded. All files have the content "x".
func (h *home) fetch(r *Results, st task.StageSpec, results []apitype.ResultView) error {
	st.Name = "main"
	spec := &task.Spec{Dir: h.into, Stages: []task.StageSpec{st}}
	h.content = "x"
	h.api.Reply(apitype.GetJob, func(*http.Request) apitype.JobView { return apitype.JobView{State: task.JobSucceeded} })
	h.api.Reply(apitype.ListResults, func(*http.Request) apitype.List[apitype.ResultView] {
		return apitype.List[apitype.ResultView]{Items: results}
	})
	r.Call, r.Job, r.Into, r.History, r.Sources = h.call, cmp.Or(r.Job, "j1"), h.into, h.history(), WatchSources(h.call, spec, h.into)
	r.Sources.submitted = h.submitted
	return r.Finish(h.t.Context())
}

func (h *home) has(name string) bool {
	_, err := os.Lstat(filepath.Join(h.into, name))
	return err == nil
}

func TestOnlyTheWholeFolderOfOneTaskLosesItsObsoleteFiles(t *testing.T) {
	for name, c := range map[string]struct {
		pattern                  string
		items                    []string
		lacksForce, isStep       bool
		stopped, edit, first     string
		isCut, keepsNone, leaves bool
	}{
		"one task":                    {leaves: true},
		"the folder of an item":       {pattern: "${LANJOBS_ITEM_STEM}", items: []string{"a.zip"}, leaves: true},
		"keep-replaced 0":             {keepsNone: true, leaves: true},
		"a final slash":               {pattern: "a/"},
		"a wildcard":                  {pattern: "a/*"},
		"a folder of all items":       {items: []string{"1"}},
		"the folder above an item":    {pattern: "${LANJOBS_ITEM_DIR}", items: []string{"a/b.zip"}},
		"the result of another item":  {pattern: "${LANJOBS_ITEM}", items: []string{"a", "a/old"}},
		"only new names":              {first: "a/tuesday"},
		"no force":                    {lacksForce: true},
		"a step that was not sent it": {isStep: true},
		"a stopped task":              {stopped: "drain"},
		"an edited file":              {edit: "mine"},
		"a file has not arrived":      {isCut: true},
	} {
		h := newHome(t)
		st := task.StageSpec{Shards: max(len(c.items), 1), Items: c.items, Results: []string{cmp.Or(c.pattern, "a")}}
		h.must(h.fetch(&Results{}, st, madeFiles("a/head", "a/old/pack")))
		h.put("a/notes", "x")
		h.put("a/old/pack", cmp.Or(c.edit, "x"))

		var said strings.Builder
		h.call.Screen.Stderr = &said
		r := &Results{Job: "j2", Force: !c.lacksForce}
		if c.isStep {
			r.Step = &BuildStep{spec: &task.Spec{}}
		}
		if c.keepsNone {
			r.Expiry = &Expiry{}
		}
		results := madeFiles(cmp.Or(c.first, "a/head"), "a/last")
		results[0].Stopped = c.stopped
		if c.isCut {
			results[1].Name = "a/notes/last"
		}
		if err := h.fetch(r, st, results); (err != nil) != c.isCut {
			t.Errorf("%s: got the error %v, want one: %t", name, err, c.isCut)
		}
		if hasLeft := h.read("a/old/pack") == ""; hasLeft != c.leaves || h.read("a/notes") != "x" {
			t.Errorf("%s: the old result has left: %t, want %t; the user's file has %q", name, hasLeft, c.leaves, h.read("a/notes"))
		}
		if strings.Contains(said.String(), "a/old/pack") != c.leaves {
			t.Errorf("%s: with -q, it says %q", name, &said)
		}
		if isKept := slices.Equal(h.kept(), []string{"x"}); isKept != c.leaves || h.has("a/old") == c.leaves {
			t.Errorf("%s: %q are kept; the subfolder is there: %t", name, h.kept(), h.has("a/old"))
		}
	}
}

func TestResultFolderNeverPassesAsAMixOfTwoAttempts(t *testing.T) {
	st := task.StageSpec{Shards: 1, Results: []string{"a"}}
	for _, isSameCommand := range []bool{false, true} {
		h, r := newHome(t), &Results{}
		h.must(h.fetch(r, st, madeFiles("a/old")))
		if !isSameCommand {
			err := h.fetch(&Results{}, st, madeFiles("a/new"))
			if err == nil || !strings.Contains(task.Explain(err).Hint, "get j1 --force") || h.read("a/old") != "x" {
				t.Fatalf("got the error %v, and %q in a/old; want the hint --force, and the file unchanged", err, h.read("a/old"))
			}
			r = &Results{Force: true}
		}
		h.must(h.fetch(r, st, madeFiles("a/new")))
		if h.read("a/old") != "" || len(h.kept()) != 1 {
			t.Errorf("same command: %t: a/old has %q, and %q are kept; want it moved aside", isSameCommand, h.read("a/old"), h.kept())
		}
	}
}

func TestWorkInPlaceSaysOnceThatItKeepsOriginalsUntilTheUserKeepsNone(t *testing.T) {
	for keepFor, wantsCopies := range map[*time.Duration]int{nil: 2, new(time.Duration(0)): 0} {
		h := newHome(t) // it is quiet
		var said strings.Builder
		h.call.Screen.Stderr = &said
		for _, name := range []string{"a", "b"} {
			h.put(name, "original")
			h.must(h.run(job{writes: "small", force: true, item: name, name: name, keepFor: keepFor}))
		}
		notes := strings.Count(said.String(), "--keep-replaced")
		if copies := len(h.kept()); copies != wantsCopies || notes != min(wantsCopies, 1) {
			t.Errorf("kept %d files and said %q, want %d files, and one note if there are any", copies, &said, wantsCopies)
		}
	}
}

func TestFetchingDatedFilesAgainMovesNone(t *testing.T) {
	h, st := newHome(t), task.StageSpec{Shards: 1, Results: []string{"a"}}
	h.must(h.fetch(&Results{}, st, madeFiles("a/monday")))
	for range 2 {
		h.must(h.fetch(&Results{Job: "j2", Force: true}, st, madeFiles("a/tuesday")))
	}
	if !h.has("a/monday") {
		t.Error("a/monday is gone")
	}
}

func TestFileBecomesAFolderAndBack(t *testing.T) {
	h, st := newHome(t), task.StageSpec{Shards: 1, Results: []string{"m"}}
	h.must(h.fetch(&Results{}, st, madeFiles("m/fix")))
	if err := h.fetch(&Results{Job: "j2"}, st, madeFiles("m/fix/a/b")); err == nil || h.read("m/fix") != "x" {
		t.Fatalf("without --force, got the error %v and %q in the file; want a refusal", err, h.read("m/fix"))
	}
	h.must(h.fetch(&Results{Job: "j2", Force: true}, st, madeFiles("m/fix/a/b")))
	h.must(os.Mkdir(filepath.Join(h.into, "m/fix/empty"), 0o777))
	h.must(h.fetch(&Results{Job: "j3", Force: true}, st, madeFiles("m/fix")))
	if h.read("m/fix") != "x" || len(h.kept()) != 2 {
		t.Errorf("the file has %q, and %q are kept; want both earlier results kept", h.read("m/fix"), h.kept())
	}
}

// The folder has no receipts, as after mv.
func TestSurplusFilesOfAnUnknownFolderAreNamedUntilTheyAreGone(t *testing.T) {
	for _, head := range []string{"old", "x"} {
		h, st := newHome(t), task.StageSpec{Shards: 1, Results: []string{"m"}}
		h.must(os.Mkdir(filepath.Join(h.into, "m"), 0o777))
		h.put("m/head", head)
		h.put("m/ref", "old")
		for _, id := range []task.JobID{"j1", "j2"} {
			err := h.fetch(&Results{Job: id, Force: true}, st, madeFiles("m/head", "m/new"))
			if !errors.Is(err, task.ErrConflict) || !strings.Contains(err.Error(), "m/ref") || h.read("m/head") != "x" || h.read("m/ref") != "old" {
				t.Errorf("%s over %q: got the error %v, want a conflict that names m/ref, which stays", id, head, err)
			}
		}
		h.must(os.Remove(filepath.Join(h.into, "m/ref")))
		h.must(h.fetch(&Results{Job: "j3", Force: true}, st, madeFiles("m/head", "m/new")))
	}
}

func TestEarlierJobDisplacesALaterOneOnlyInAFolderThatIsNoCollection(t *testing.T) {
	for name, c := range map[string]struct {
		common  []string
		attempt int
		isUnit  bool
	}{
		"dated backups":   {attempt: 1},
		"a repeated name": {attempt: 1, common: []string{"a/head"}, isUnit: true},
		"a retried task":  {attempt: 2, isUnit: true},
	} {
		h, st := newHome(t), task.StageSpec{Shards: 1, Results: []string{"a"}}
		h.api.Reply(apitype.GetShard, func(*http.Request) (shard apitype.ShardView) {
			shard.Attempt = c.attempt
			return shard
		})
		h.must(h.fetch(&Results{Job: "j2"}, st, madeFiles(append(c.common, "a/tuesday")...)))
		h.submitted = time.Now().Add(-time.Hour)
		first := madeFiles(append(c.common, "a/monday")...)
		if err := h.fetch(&Results{}, st, first); (err != nil) != c.isUnit {
			t.Errorf("%s: got the error %v, want one: %t", name, err, c.isUnit)
		}
		h.must(h.fetch(&Results{Force: true}, st, first))
		if h.has("a/tuesday") == c.isUnit {
			t.Errorf("%s: after --force, the later file is there: %t", name, c.isUnit)
		}
	}
}

func TestFolderInTheWayStaysWholeIfItHasAFileOfTheUser(t *testing.T) {
	h, st := newHome(t), task.StageSpec{Shards: 1, Results: []string{"bk"}}
	h.must(h.fetch(&Results{}, st, madeFiles("bk/a")))
	h.put("bk/notes", "mine")
	if err := h.fetch(&Results{Job: "j2", Force: true}, st, madeFiles("bk")); err == nil || !h.has("bk/a") {
		t.Errorf("got the error %v, and %q are moved; want an error, and none", err, h.kept())
	}
}

func TestSyncRemovesEmptyFoldersInTheWayOnlyIfForcedOrDelivered(t *testing.T) {
	for _, c := range []struct{ force, isDelivered bool }{{}, {force: true}, {isDelivered: true}} {
		h := newHome(t)
		if c.isDelivered {
			h.must(h.fetch(&Results{}, task.StageSpec{Shards: 1, Results: []string{"m"}}, madeFiles("m/head")))
		}
		h.must(os.MkdirAll(filepath.Join(h.into, "m/a/x"), 0o777))
		r := &Results{Call: h.call, Into: h.into, Force: c.force, Gate: struct{ Gate }{}, Sources: &Sources{}, History: h.history()}
		r.clearWay(t.Context(), madeFiles("m/a"), nil)
		if isGone := !h.has("m/a"); isGone != (c.force || c.isDelivered) {
			t.Errorf("%+v: the folder is gone: %t", c, isGone)
		}
	}
}

func TestQuietHidesALeftOutFolderOnlyIfItHasResults(t *testing.T) {
	h := newHome(t) // it is quiet
	h.must(h.fetch(&Results{}, task.StageSpec{Shards: 1, Results: []string{"out/a"}}, madeFiles("out/a")))
	h.must(os.Mkdir(filepath.Join(h.into, "docs"), 0o777))
	for folder, isSaid := range map[string]bool{"out": false, "docs": true} {
		var said strings.Builder
		h.call.Screen.Stderr = &said
		h.history().ReportResultFolders(h.call, "left out", []string{"src", folder}, []string{"src"}, h.call.Input.Path)
		if (said.Len() > 0) != isSaid {
			t.Errorf("for %s, it says %q", folder, &said)
		}
	}
}

func TestStepLosesEachSentFileThatItHasDeleted(t *testing.T) {
	h := newHome(t)
	h.must(os.Mkdir(filepath.Join(h.into, "site"), 0o777))
	h.put("site/old", "mine")
	st := task.StageSpec{Shards: 1, Results: []string{"site"}, Files: []task.File{resultOf("site/old", "mine").File}}
	h.must(h.fetch(&Results{Step: &BuildStep{spec: &task.Spec{}}}, st, madeFiles("site/new")))
	if h.has("site/old") || !slices.Equal(h.kept(), []string{"mine"}) {
		t.Errorf("site/old has %q, and %q are kept; want it moved aside", h.read("site/old"), h.kept())
	}
}
