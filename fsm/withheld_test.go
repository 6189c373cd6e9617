package fsm

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

// filesIn reads what showFiles returns.
func filesIn(text string) []task.File {
	return task.Map(strings.Fields(text), func(word string) task.File {
		name, digit, _ := strings.Cut(word, "=")
		return file(name, digit)
	})
}

// endInPart runs a stage that is sent some files. Each of its shards makes some files, and then a last one fails.
func endInPart(t *testing.T, level int, success task.Success, items []string, sent string, made ...string) *ledger {
	st := withResults(stage("main", len(made)+1))
	st.Files = filesIn(sent)
	st.Items = items
	st.Success = success
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, level), submit("j1", st))
	for k, own := range made {
		l.pass(0, k, withoutNamesOf(st.Files, filesIn(own)), filesIn(own)...)
	}
	l.ok(0, exit("j1", 0, len(made), l.one("j1", 0, len(made)), 1))
	return l
}

func TestAPartialStageWithholdsOnlyWhatMayBeAnOldResult(t *testing.T) {
	for name, c := range map[string]struct {
		items       []string
		sent        string
		made        []string
		want, warns string
	}{
		"all tasks renew the same file": {
			sent: "s/2.png=0 s/about.html=0 s/index.html=0 s/x.css=0", made: []string{"s/0.html=1 s/index.html=1", "s/index.html=1"},
			want: "s/0.html=1 s/2.png=0 s/about.html=0 s/index.html=1 s/x.css=0"},
		"beside the old page of the failed shard": {
			sent: "s/2.html=0 s/index.html=0 s/x.css=0", made: []string{"s/index.html=1", "s/index.html=1"},
			want: "s/index.html=1 s/x.css=0"},
		"each item renews its own file": {
			items: []string{"in/a.csv", "in/b.csv", "in/c.csv"},
			sent:  "lib/x=0 s/a.txt=0 s/b.txt=0 s/c.txt=0", made: []string{"s/a.txt=1", "s/b.txt=1"},
			want: "lib/x=0 s/a.txt=1 s/b.txt=1"},
		"the failed item has results of other kinds": {
			items: []string{"a.jpg", "b.jpg", "c.png"},
			sent:  "s/c.png=0 s/c.png.txt=0 s/c/index=0 s/calm.js=0 s/small-c.gif=0 s/x.css=0", made: []string{"s/x.css=1", "s/x.css=1"},
			want: "s/calm.js=0 s/x.css=1", warns: "s/c.png"},
		"with names that tell nothing": {
			sent: "s/a.jpg=0 s/b.jpg=0 s/c.png=0", made: []string{"s/a.jpg=1", "s/b.jpg=1"},
			want: "s/a.jpg=1 s/b.jpg=1", warns: "s/c.png"},
		"with the same content as before": {
			sent: "s/a.html=0 s/c.html=0 s/x.css=0", made: []string{"s/a.html=0", "s/b.html=1"},
			want: "s/a.html=0 s/b.html=1 s/x.css=0", warns: "s/c.html"},
		"only one task succeeds": {
			sent: "s/a.html=0 s/b.html=0 s/x.css=0", made: []string{"s/a.html=1"},
			want: "s/a.html=1 s/x.css=0", warns: "s/b.html"},
	} {
		t.Run(name, func(t *testing.T) {
			l := endInPart(t, Level, task.Success{Count: 1}, c.items, c.sent, c.made...)
			l.offers(0, c.want)
			named := task.Map(l.s.Jobs.Get("j1").Warnings, func(w Warning) string { return w.Name })
			if !slices.Equal(named, strings.Fields(c.warns)) {
				t.Errorf("the warnings name %q, want %q", named, c.warns)
			}
			if c.warns != "" && l.s.NeededLevel() != passingOnInPart.Level {
				t.Errorf("the state needs level %d", l.s.NeededLevel())
			}
			l.ok(0, &RetryJob{Job: "j1"})
			l.wantWarnings("j1")
		})
	}
}

func TestAFailedStageAndAnEarlierLevelWithholdTheWholeFolder(t *testing.T) {
	const sent, made = "s/index.html=0 s/x.css=0", "s/index.html=1"
	endInPart(t, Level, task.Success{}, nil, sent, made, made).offers(0, made)
	endInPart(t, passingOnInPart.Level-1, task.Success{Count: 1}, nil, sent, made, made).offers(0, made)
}

// withheld adds a partial stage that passes one input on, and withholds another.
func (w laterWork) withheld() {
	st := withResults(stage("main", 2))
	st.Files = filesIn("s/a.html=0 s/b.html=0 s/x.css=0")
	st.Success.Count = 1
	w.must(submit("jwithholds", st))
	l := w.lease("jwithholds", 0)
	w.must(&PutResults{Ref: l.Ref, Fence: l.Fence, Files: st.Files[1:], Untouched: true})
	w.must(&PutResults{Ref: l.Ref, Fence: l.Fence, Files: filesIn("s/a.html=1"), Final: true})
	w.exit(l, 0)
	w.exit(w.lease("jwithholds", 1), 1)
}
