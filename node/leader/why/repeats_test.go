package why

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
)

func TestAWarningNamesTheRepeatedWork(t *testing.T) {
	for _, c := range []struct {
		edit func(*task.StageSpec)
		want []string
	}{
		{func(st *task.StageSpec) { st.Items = []string{"a.wav", "b.wav", "c.wav"} }, []string{"b.wav", "c.wav"}},
		{func(st *task.StageSpec) { st.Range = &task.RangeSpec{End: 3, Size: 1} }, []string{"numbers 1 to 2"}},
		{func(*task.StageSpec) {}, []string{"task 1", "task 2"}},
	} {
		cl := newCluster(t, stage(c.edit))
		e, j := cl.asStranger(), cl.state.Jobs.Get("j")
		w := fsm.Warning{Kind: fsm.WarnStartedOver, Work: &fsm.Positions{Ranges: []task.ShardRange{{Start: 1, End: 3}}}}
		if got := e.Repeated(j, w); !slices.Equal(got, c.want) {
			t.Errorf("lists %q, want %q", got, c.want)
		}
		if text := e.Warning(j, w); !strings.Contains(text, "started over") || !strings.HasSuffix(text, strings.Join(c.want, ", ")) {
			t.Errorf("%q does not name %q", text, c.want)
		}
	}
}

func TestAWarningCountsTheWorkThatItDoesNotName(t *testing.T) {
	c := newCluster(t, stage(func(st *task.StageSpec) { st.Shards = 25 }))
	w := fsm.Warning{Kind: fsm.WarnRanAgain, Work: &fsm.Positions{Ranges: []task.ShardRange{{End: 25}}}}
	if text := c.asStranger().Warning(c.state.Jobs.Get("j"), w); !strings.Contains(text, "task 9 and 15 more") {
		t.Error(text)
	}
}
