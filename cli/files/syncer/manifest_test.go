package syncer

import (
	"reflect"
	"strings"
	"testing"
)

// Users have such files, so testdata/record-1 never changes.
func TestManifestOfVersion1Opens(t *testing.T) {
	want := []entry{
		{snapshot: snapshot{"../in/a\t\n\"é\xff.png", Stamp{1, -2, 3}, "aa"}, state: stateDone, cacheKey: "w", results: []snapshot{{"a.txt", Stamp{4, 5, 6}, "bb"}}},
		{path: "b", state: stateSent, cacheKey: "w", job: "j1", appliedKeys: []string{"v", "w"}, results: []snapshot{{path: "b"}}, oldResults: []snapshot{{path: "old"}}},
		{path: "c", state: stateFailed},
		{path: "c", state: stateShared},
		{path: "d", state: stateNew, note: "n"},
		{path: "../in", state: stateFolder, note: "2"},
	}
	wantRecord(t, "testdata/record-1", want)
}

// Users have such files, so testdata/record-2 never changes.
func TestManifestOfVersion2Opens(t *testing.T) {
	file := snapshot{path: "f", sum: "cc"}
	wantRecord(t, "testdata/record-2", []entry{
		{snapshot: snapshot{".lanjobs-sync/r.2", Stamp{1, 2, 3}, "aa"}, state: stateDone, cacheKey: "w", results: []snapshot{{"a.txt", Stamp{4, 0, 6}, "bb"}},
			shard: 7, output: &outputRef{pack: "k.w.1.answers", offset: 8, metadata: 9, stdout: 10, stderr: 11, check: 12, partial: true}},
		{path: ".lanjobs-sync/s", state: stateSent, cacheKey: "w", job: "j1", shard: 5},
		{snapshot: file, state: stateInput},
		{snapshot: file, state: statePrinted},
		{snapshot: file, state: stateRetired},
		{snapshot: file, state: stateTable},
		{snapshot: file, state: stateWritten, note: mayBeWriting},
	})
}

// Users have such files, so testdata/record-attempts never changes.
func TestManifestWithAttemptsOpens(t *testing.T) {
	wantRecord(t, "testdata/record-attempts", []entry{
		{path: "a", state: stateDone, cacheKey: "w", last: attempt{job: "j1", fence: 71, source: 36}},
		{path: jobNotePrefix + "j1", state: stateMeta, note: "w inputs version"},
	})
}

func wantRecord(t *testing.T, path string, want []entry) {
	r, err := readManifest(path)
	if err != nil || !r.intact || len(r.entries) != len(want) {
		t.Fatalf("%+v, %v", r, err)
	}
	for _, e := range want {
		line := e.appendLine(nil)
		if got := r.get(e.key()); !reflect.DeepEqual(got, e) || !reflect.DeepEqual(parseLine(line[:len(line)-1]), &e) {
			t.Errorf("got %+v, want %s", got, line)
		}
	}
}

func TestDamagedManifestIsReportedOnceAndRepaired(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.cfg.TrustsExisting = true
	for i, text := range []string{"", "\x00\x00", "x\n", strings.ReplaceAll(w.read(w.recordName()), "a.src", "b.src")} {
		w.write(w.recordName(), text)
		w.wantRun(Summary{Done: 1})
		if w.wantRun(Summary{Done: 1}); strings.Count(w.said.String(), "is damaged") != i+1 {
			t.Fatalf("%q: %s", text, &w.said)
		}
	}
}

// Without its line in the manifest, a file may already have been changed in place.
func TestDamagedManifestStopsWorkInPlace(t *testing.T) {
	w := newWorld(t, "%.src")
	w.cfg.Force = true
	w.write("a.src", "1")
	w.wantRun(oneMade)
	w.write(w.recordName(), "x\n")
	f, err := Open(t.Context(), w.cfg)
	w.must(err)
	defer f.Close()
	results := func(item string) ([]string, bool) { return []string{w.path(item)}, true }
	if _, err := f.Plan(t.Context(), Invocation{CacheKey: w.work, Items: []Item{{Name: "a.src", Path: w.path("a.src")}}, Results: results}); err == nil {
		t.Error("the file would be changed again")
	}
}

func TestManifestOfALaterVersionIsRefused(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.write(w.recordName(), header+"3\n")
	if _, err := Open(t.Context(), w.cfg); err == nil {
		t.Error("it was opened")
	}
}
