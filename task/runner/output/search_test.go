package output

import (
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
)

func TestSearch(t *testing.T) {
	dir, clock := t.TempDir(), &handClock{}
	w := NewWriter(dir, "x1", clock, granted)
	w.Append(StreamOut, []byte("start\n10%\r20% Out of Memory\r30%\n"))
	clock.boot = task.Boot(time.Second)
	w.Append(StreamErr, []byte(strings.Repeat("x", 5000)+" out of memory\nend\n"))
	w.Close()
	log, err := folder(dir).Read(Query{Execution: "x1", Find: "OUT OF memory", Limit: 10})
	found := log.Found
	if err != nil || !log.Ended || log.Dropped > 0 || len(log.Data) > 0 || len(found) != 2 || found[0] != (Found{6, granted, "20% Out of Memory"}) {
		t.Fatalf("%+v, %v", found, err)
	}
	if f := found[1]; f.Offset != 32 || f.Time != granted+1000 || len(f.Text) > shownMatch || !strings.HasSuffix(f.Text, "x out of memory") {
		t.Errorf("%+v", f)
	}
	first, _ := folder(dir).Read(Query{Execution: "x1", Find: "out", Limit: 1})
	rest, _ := folder(dir).Read(Query{Execution: "x1", Find: "out", Limit: 1, From: first.Next})
	if first.Done || !rest.Done || !slices.Equal(append(first.Found, rest.Found...), found) {
		t.Errorf("one line at a time: %+v, then %+v", first, rest)
	}
	cut := NewWriter(dir, "x2", clock, granted)
	cut.Append(StreamOut, []byte("start\n"))
	cut.MarkCut()
	cut.Close()
	if log, err := folder(dir).Read(Query{Execution: "x2", Find: "out", Limit: 1}); err != nil || !log.Done || log.Ended {
		t.Errorf("a log without its end: %+v, %v", log, err)
	}
}

func TestSearchFindsBothSpellings(t *testing.T) {
	dir := t.TempDir()
	w := NewWriter(dir, "x1", &handClock{}, granted)
	names := []string{"M\u00fcnchen/S\u00fcd", "Mu\u0308nchen/Su\u0308d", "M\u00fcnchen/Su\u0308d"}
	for _, name := range append(names, "Munchen/Sud") {
		w.Append(StreamOut, []byte(strings.Repeat("e\u0301", 1000)+name+"\n"))
	}
	w.Close()
	for _, typed := range names {
		log, err := folder(dir).Read(Query{Execution: "x1", Find: typed, Limit: 10})
		isShown := func(f Found, name string) bool { return strings.HasSuffix(f.Text, name) }
		if err != nil || !slices.EqualFunc(log.Found, names, isShown) {
			t.Errorf("%+q finds %+v, %v", typed, log.Found, err)
		}
	}
}
