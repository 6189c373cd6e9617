package web

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/duration"
)

// Sizes of the timeline. Its width is fixed: on a phone it scrolls sideways.
const (
	timelineWidth = 1000
	labelWidth    = 150
	rowHeight     = 22
	barHeight     = 14
	letterWidth   = 7.2
)

// picture is the timeline of a job with the same facts as sentences, for screen readers and for copying.
type picture struct {
	drawing
	LeftOut int
	Facts   []fact
}

// fact is one attempt in words.
type fact struct{ Shard, Machine, When, What string }

// axis converts times to horizontal positions.
type axis struct {
	from task.Instant
	unit float64 // width of a millisecond
}

func (a axis) at(t task.Instant) float64 { return labelWidth + float64(t-a.from)*a.unit }

// draw makes the picture: a row for each machine with the times in which nothing was heard of it, then a row for each shard.
func draw(t *task.Timeline) *picture {
	if len(t.Rows) == 0 {
		return nil
	}
	span := max(t.To-t.From, 1000)
	p := &picture{LeftOut: t.LeftOut}
	a := axis{t.From, (timelineWidth - labelWidth - 10) / float64(span)}
	p.Label, p.Width = "which machine worked on which shard, and when", timelineWidth
	top := 20.0
	p.scale(a, span, len(t.Machines)+len(t.Rows))
	colour := map[task.NodeID]string{}
	names := map[task.NodeID]string{}
	for i, m := range t.Machines {
		colour[m.ID], names[m.ID] = fmt.Sprintf("m%d", i%8), m.Name
		p.machine(a, &m, top, colour[m.ID], t.To)
		top += rowHeight
	}
	top += rowHeight / 2
	for _, l := range t.Leaders {
		p.add(shape{Kind: "line", Class: "leader", X: a.at(l.At), Y: 16, H: top + float64(len(t.Rows)*rowHeight) - 16, Title: l.Name + " became the leader"})
	}
	for _, row := range t.Rows {
		p.row(a, &row, top, colour, names, t.To)
		top += rowHeight
	}
	p.Height = int(top) + 4
	return p
}

// scale draws five or six marks of time.
func (p *picture) scale(a axis, span task.Instant, rows int) {
	steps := []time.Duration{time.Second, 2 * time.Second, 5 * time.Second, 10 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute, 5 * time.Minute,
		10 * time.Minute, 30 * time.Minute, time.Hour, 2 * time.Hour, 6 * time.Hour, 12 * time.Hour}
	whole := time.Duration(span) * time.Millisecond
	i := slices.IndexFunc(steps, func(s time.Duration) bool { return whole/s <= 6 })
	step := 24 * time.Hour * (1 + whole/(24*time.Hour)/6)
	if i >= 0 {
		step = steps[i]
	}
	for at := time.Duration(0); at <= whole; at += step {
		x := a.at(a.from + task.Instant(at.Milliseconds()))
		p.add(shape{Kind: "line", Class: "grid", X: x, Y: 16, H: float64(rows*rowHeight + rowHeight/2 + 4)})
		if text := duration.Long(at.Seconds()); x+3+float64(len(text))*letterWidth < timelineWidth {
			p.add(shape{Kind: "text", Class: "time", X: x + 3, Y: 11, Text: text})
		}
	}
}

func (p *picture) machine(a axis, m *task.TimelineMachine, top float64, colour string, end task.Instant) {
	middle := top + (rowHeight-barHeight)/2
	p.add(shape{Kind: "text", Class: "name", X: 0, Y: middle + 11, Text: cut(m.Name, 20)},
		shape{Kind: "box", Class: "presence " + colour, X: a.at(a.from), Y: middle + 4, W: a.at(end) - a.at(a.from), H: 6, Title: m.Name})
	for _, away := range m.Away {
		from, to := max(away.From, a.from), away.To
		if to == 0 || to > end {
			to = end
		}
		if to > from {
			p.add(shape{Kind: "box", Class: "away", X: a.at(from), Y: middle + 2, W: a.at(to) - a.at(from), H: 10,
				Title: fmt.Sprintf("%s was %s for %s", m.Name, away.Why, lengthOf(to-from))})
		}
	}
}

// row draws a shard: a bar for each attempt, solid as long as the machine was heard, pale until its lease ended.
func (p *picture) row(a axis, row *task.TimelineRow, top float64, colour map[task.NodeID]string, names map[task.NodeID]string, end task.Instant) {
	middle := top + (rowHeight-barHeight)/2
	name := fmt.Sprintf("%s/%d", row.Stage, row.Shard)
	p.add(shape{Kind: "text", Class: "name", X: 0, Y: middle + 11, Text: cut(name, 20), Title: row.Item})
	before := task.Instant(0)
	for _, at := range row.Attempts {
		to, machine := at.To, names[at.Node]
		if to == 0 {
			to = end
		}
		if before > 0 && at.From > before {
			p.add(shape{Kind: "line", Class: "waited", X: a.at(before), Y: middle + barHeight/2, W: a.at(at.From) - a.at(before), Title: "waited " + lengthOf(at.From-before)})
		}
		before = to
		heard := to
		if at.Heard > 0 {
			heard = at.Heard
			p.add(shape{Kind: "box", Class: "unheard " + colour[at.Node], X: a.at(heard), Y: middle, W: a.at(to) - a.at(heard), H: barHeight,
				Title: fmt.Sprintf("nothing was heard of %s; its lease ended after %s", machine, lengthOf(to-heard))})
		}
		wide := a.at(heard) - a.at(at.From)
		what := fmt.Sprintf("attempt %d on %s, %s: %s", at.Attempt, machine, lengthOf(to-at.From), ending(&at))
		p.add(shape{Kind: "box", Class: "attempt " + colour[at.Node], X: a.at(at.From), Y: middle, W: max(wide, 1.5), H: barHeight, Title: what})
		if float64(len(machine))*letterWidth+8 < wide {
			p.add(shape{Kind: "text", Class: "inside", X: a.at(at.From) + 4, Y: middle + 11, Text: machine})
		}
		for _, c := range at.Checkpoints {
			p.add(shape{Kind: "text", Class: "sign checkpoint", X: a.at(c), Y: middle + 11, Text: "◆", Title: "checkpoint saved"})
		}
		if sign := endSign(at.State); sign != "" {
			p.add(shape{Kind: "text", Class: "sign end " + at.State, X: a.at(to), Y: middle + 12, Text: sign, Title: what})
		}
		for _, r := range at.Refused {
			p.add(shape{Kind: "text", Class: "sign refused", X: a.at(r), Y: middle + 12, Text: "✖", Title: "a late message of " + machine + " was refused: its lease had ended"})
		}
		p.Facts = append(p.Facts, fact{name, machine, duration.Long(float64(at.From-a.from)/1000) + " to " + duration.Long(float64(to-a.from)/1000), factOf(&at, machine)})
	}
}

func endSign(state string) string {
	switch state {
	case "assigned", "running":
		return ""
	case "succeeded":
		return "✓"
	case string(task.EndLeaseExpired):
		return "▼"
	}
	return "┃"
}

// ending says how an attempt ended.
func ending(a *task.TimelineAttempt) string {
	switch {
	case a.To == 0:
		return "still there"
	case a.Reason != "":
		return a.Reason
	}
	return strings.ReplaceAll(a.State, "_", " ")
}

func factOf(a *task.TimelineAttempt, machine string) string {
	text := ending(a)
	if a.Heard > 0 {
		text = fmt.Sprintf("nothing was heard of %s for %s, then its lease ended", machine, lengthOf(a.To-a.Heard))
	}
	if n := len(a.Checkpoints); n > 0 {
		text += "; " + task.Count(n, "checkpoint")
	}
	if n := len(a.Refused); n > 0 {
		text += "; " + task.Count(n, "late message") + " refused"
	}
	return text
}

func lengthOf(d task.Instant) string { return duration.Long(float64(d) / 1000) }
