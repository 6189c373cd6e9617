package timeline

import (
	"testing"
	"time"

	"lanjobs/node/monitor/observe"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// event returns an event with both clocks in seconds.
func event(kind task.EventKind, clock task.Instant, wall int64) task.Event {
	return task.Event{Kind: kind, Clock: clock * 1000, Wall: wall * 1000}
}

// Each job begins at 10 s of the cluster clock and 1000 s of the wall clock, and ends at 100 s of the cluster clock.
func TestClockFindsPausesOrAdmitsThatItCannot(t *testing.T) {
	const grant, elected, unknown = task.EventLeaseGrant, task.EventLeaderElected, -1
	first := event(grant, 10, 1000)
	for name, x := range map[string]struct {
		events []task.Event
		end    int64        // by the wall clock
		want   task.Instant // the true time of the end
	}{
		"no pause":                   {[]task.Event{first}, 1090, 100},
		"a wait before the start":    {[]task.Event{event(elected, 5, 300), event(elected, 10, 900), first}, 1090, 100},
		"an outage":                  {[]task.Event{first, event(elected, 50, 1140)}, 1190, 200},
		"an idle period":             {[]task.Event{first, event(grant, 50, 1140)}, 1190, 200},
		"a cancel long after":        {[]task.Event{first}, 5000, 100},
		"a clock that is set back":   {[]task.Event{first, event(elected, 50, 40)}, 90, 100},
		"a clock that was ahead":     {[]task.Event{first, event(elected, 50, 9040), event(grant, 60, 1050)}, 1090, unknown},
		"no events, and no pause":    {nil, 1090, 100},
		"no events, but a pause":     {nil, 1190, unknown},
		"a pause in dropped grants":  {[]task.Event{event(grant, 50, 1140)}, 1190, unknown},
		"an outage, dropped grants":  {[]task.Event{event(elected, 20, 1110), event(grant, 50, 1140)}, 1190, 200},
		"a pause in a gap of events": {[]task.Event{first, {Kind: observe.EventGap}, event(grant, 50, 1140)}, 1190, unknown},
	} {
		line := &apitype.Timeline{Start: time.Unix(1000, 0), From: 10_000, To: 100_000}
		c := ClockOf(line, x.events, x.end*1000)
		got := (c.at(line.To) + 500) / 1000
		if c.unknown {
			got = unknown
		}
		if got != x.want || c.at(line.From) != line.From {
			t.Errorf("%s: the job runs from %d ms to %d s, want from 10000 ms to %d s", name, c.at(line.From), got, x.want)
		}
	}
}

func TestMachineThatANewLeaderNeverHeardWasLostBeforeTheOutage(t *testing.T) {
	events := []task.Event{event(task.EventLeaseGrant, 10, 1000), event(task.EventLeaderElected, 50, 1140)}
	c := ClockOf(&apitype.Timeline{From: 10_000}, events, 0)
	if got := c.silentSince(110_000); got != 50_000 {
		t.Errorf("the last contact is at %d, want 50000", got)
	}
}
