package web

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// barsOf returns the bars of a lane, with their labels as text.
func barsOf(l *lane) []mark {
	return task.Map(l.Bars, func(b bar) mark {
		if t := b.Label; t != nil {
			b.Text = t.Sign + t.Head + t.Key + t.Rest
		}
		return b.mark
	})
}

// A machine stops answering and its lease expires. Another machine continues the shard, and the first one's late result is
// refused.
func TestTimelineExplainsALostMachine(t *testing.T) {
	p := draw(&apitype.Timeline{To: 100_000, Machines: []apitype.TimelineMachine{{ID: "a", Name: "pc-win", Away: []apitype.TimelineAway{{From: 40_000, To: 90_000, Why: "silent"}}}, {ID: "b", Name: "nas"}},
		Rows: []apitype.TimelineRow{{Stage: "segments", Shard: 1, Item: "b.mov", Attempts: []apitype.TimelineAttempt{
			{Attempt: 1, Node: "a", From: 10_000, Heard: 30_000, To: 50_000, State: string(task.EndLeaseExpired), Checkpoints: []task.Instant{20_000}, Refused: []task.Instant{90_000}},
			{Attempt: 2, Node: "b", From: 60_000, To: 95_000, ResumedAt: 1, State: "succeeded"}}}}})
	lost := []mark{{"away", "silent", 30, 60, 0}, {"off", "b.mov", 10, 20, 2}, {"unheard", "", 30, 20, 2}, {"checkpoint", "◆", 20, 0, 13}, {"expired", "▼", 50, 0, 13}, {"refused", "✖", 90, 0, 13}}
	if got := slices.Concat(p.Lanes[0].Away, barsOf(p.Lanes[0]), p.Lanes[0].Signs); !slices.Equal(got, lost) {
		t.Errorf("the lost machine: %+v", got)
	}
	if got := barsOf(p.Lanes[1]); !slices.Equal(got, []mark{{"good", "b.mov", 60, 35, 2}}) {
		t.Errorf("the next machine: %+v", got)
	}
	for _, want := range []string{"last heard from at 30s", "lease ended at 50s", "heard from at 1m30s", "nas got the task at 1m", "from checkpoint 1"} {
		if len(p.Moves) != 1 || !strings.Contains(p.Moves[0].Text, want) {
			t.Errorf("%+v does not say %q at once", p.Moves, want)
		}
	}
}

func TestUntimedTimelineHasNoFigures(t *testing.T) {
	p := draw(&apitype.Timeline{To: 100_000, Untimed: true, Machines: []apitype.TimelineMachine{{ID: "a", Name: "pc"}}, Leaders: []apitype.TimelineLeader{{At: 5000, Name: "nas"}},
		Rows: []apitype.TimelineRow{{Stage: "main", Item: "b.mov", Attempts: []apitype.TimelineAttempt{{Node: "a", From: 10_000, Heard: 30_000, To: 50_000, State: string(task.EndLeaseExpired)}}}}})
	if text := p.Moves[0].Text + p.Leaders[0].Text + p.Lanes[0].Bars[0].Title; len(p.Scale) > 0 || strings.ContainsAny(text, "0123456789") {
		t.Errorf("got the scale %v and %q, want no times", p.Scale, text)
	}
}

// While a lost machine still holds its lease, its bar is pale from the last contact to the present.
func TestTimelineIsPaleFromTheLastContact(t *testing.T) {
	p := draw(&apitype.Timeline{To: 100_000, Machines: []apitype.TimelineMachine{{ID: "a", Name: "pc"}},
		Rows: []apitype.TimelineRow{{Stage: "main", Attempts: []apitype.TimelineAttempt{{Attempt: 1, Node: "a", Heard: 30_000, State: "running"}}}}})
	l := p.Lanes[0]
	if want := []mark{{"away", "silent", 30, 70, 0}, {"busy", "task 0", 0, 30, 2}, {"unheard", "", 30, 70, 2}}; !slices.Equal(slices.Concat(l.Away, barsOf(l)), want) {
		t.Errorf("%+v", l)
	}
}

func TestColourMeansStateAndBarsDoNotOverlap(t *testing.T) {
	line := apitype.Timeline{To: 100_000, Machines: []apitype.TimelineMachine{{ID: "a"}}}
	for k, at := range []apitype.TimelineAttempt{{To: 50_000, State: "succeeded"}, {From: 10_000, State: "running"}, {From: 50_000, To: 70_000, State: string(task.EndTimeout)},
		{From: 60_000, To: 80_000, State: string(task.EndDrained)}} {
		at.Node = "a"
		line.Rows = append(line.Rows, apitype.TimelineRow{Stage: "main", Shard: k, Attempts: []apitype.TimelineAttempt{at}})
	}
	want := []mark{{"good", "task 0", 0, 50, 2}, {"busy", "task 1", 10, 90, 26}, {"bad", "✕ task 2", 50, 20, 2}, {"off", "task 3", 60, 20, 50}}
	if got := barsOf(draw(&line).Lanes[0]); !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}
}

// With many shards a lane shows the machine's load, in which one short failure can still be seen.
func TestManyAttemptsAreSummedUp(t *testing.T) {
	load := &apitype.TimelineLoad{Succeeded: []float64{2, 1, 0}, Failed: []float64{0, 0.01, 0}}
	p := draw(&apitype.Timeline{To: 3000, LeftOut: 5000, Machines: []apitype.TimelineMachine{{ID: "a", Load: load}},
		Rows: []apitype.TimelineRow{{Attempts: []apitype.TimelineAttempt{{Node: "a", To: 10, State: "succeeded"}}}}})
	want := []area{{"good", "M0 44H0V4H1V21H2V44H3V44Z"}, {"bad", "M0 44H1V41H2V44H3V44Z"}}
	if l := p.Lanes[0]; !slices.Equal(l.Areas, want) || l.Peak != 2 || len(l.Bars) > 0 || p.LeftOut > 0 {
		t.Errorf("%+v, without %d shards", l, p.LeftOut)
	}
}
