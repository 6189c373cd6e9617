package syncer

import (
	"reflect"
	"strings"
	"testing"
)

// Users have such files, so testdata/record-1 never changes.
func TestRecordOfVersion1Opens(t *testing.T) {
	want := []entry{
		{content: content{"../in/a\t\n\"é\xff.png", Stamp{1, -2, 3}, "aa"}, state: stateDone, work: "w", results: []content{{"a.txt", Stamp{4, 5, 6}, "bb"}}},
		{content: content{path: "b"}, state: stateSent, work: "w", job: "j1", passed: []string{"v", "w"}, results: []content{{path: "b"}}, former: []content{{path: "old"}}},
		{content: content{path: "c"}, state: stateFailed},
		{content: content{path: "c"}, state: stateShared},
		{content: content{path: "d"}, state: stateNew, note: "n"},
		{content: content{path: "../in"}, state: stateFolder, note: "2"},
	}
	wantRecord(t, "testdata/record-1", want)
}

// Users have such files, so testdata/record-2 never changes.
func TestRecordOfVersion2Opens(t *testing.T) {
	file := content{path: "f", sum: "cc"}
	wantRecord(t, "testdata/record-2", []entry{
		{content: content{".lanjobs-sync/r.2", Stamp{1, 2, 3}, "aa"}, state: stateDone, work: "w", results: []content{{"a.txt", Stamp{4, 0, 6}, "bb"}},
			shard: 7, answer: &answerRef{pack: "k.w.1.answers", offset: 8, facts: 9, stdout: 10, stderr: 11, check: 12, partial: true}},
		{content: content{path: ".lanjobs-sync/s"}, state: stateSent, work: "w", job: "j1", shard: 5},
		{content: file, state: stateInput},
		{content: file, state: statePrinted},
		{content: file, state: stateRetired},
		{content: file, state: stateTable},
		{content: file, state: stateWritten, note: jobRuns},
	})
}

// Users have such files, so testdata/record-attempts never changes.
func TestRecordWithAttemptsOpens(t *testing.T) {
	wantRecord(t, "testdata/record-attempts", []entry{
		{content: content{path: "a"}, state: stateDone, work: "w", last: attempt{job: "j1", fence: 71, source: 36}},
		{content: content{path: jobMark + "j1"}, state: stateWork, note: "w inputs version"},
	})
}

func wantRecord(t *testing.T, path string, want []entry) {
	r, err := readRecord(path)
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

func TestDamagedRecordIsReportedOnceAndRepaired(t *testing.T) {
	w := syncedWorld(t, "%.out")
	for i, text := range []string{"", "\x00\x00", "x\n", strings.ReplaceAll(w.read(w.recordName()), "a.src", "b.src")} {
		w.write(w.recordName(), text)
		w.wantRun(Summary{Done: 1})
		if w.wantRun(Summary{Done: 1}); strings.Count(w.said.String(), "is damaged") != i+1 {
			t.Fatalf("%q: %s", text, &w.said)
		}
	}
}

// Without its line in the record, a file may already have been changed in place.
func TestDamagedRecordStopsWorkInPlace(t *testing.T) {
	w := newWorld(t, "%.src")
	w.cfg.Force = true
	w.write("a.src", "1")
	w.wantRun(oneMade)
	w.write(w.recordName(), "x\n")
	f, err := Open(t.Context(), w.cfg)
	w.must(err)
	defer f.Close()
	results := func(item string) ([]string, bool) { return []string{w.path(item)}, true }
	if _, err := f.Plan(t.Context(), Line{Work: w.work, Items: []Item{{Name: "a.src", Path: w.path("a.src")}}, Results: results}); err == nil {
		t.Error("the file would be changed again")
	}
}

func TestRecordOfALaterVersionIsRefused(t *testing.T) {
	w := syncedWorld(t, "%.out")
	w.write(w.recordName(), header+"3\n")
	if _, err := Open(t.Context(), w.cfg); err == nil {
		t.Error("it was opened")
	}
}
