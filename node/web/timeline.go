package web

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/wording"
)

// Limits that keep a job's timeline small, however many attempts the job had.
const (
	maxLanes       = 20
	maxLinks       = 60 // the most bars that have a name and a link
	maxCheckpoints = 100
	maxMarks       = 10 // the most leader changes, absences per machine, or attempts in the story of a shard
	maxStories     = 12 // the most shards that are described in words
	maxOpenStories = 3  // how many of them are shown without a click
)

// picture is the timeline of a job, which page/job.html renders. Horizontal positions are in percent, so it fits every screen.
type picture struct {
	Scale, Leaders []mark
	Lanes          []*lane
	Used           map[string]bool // the classes in the picture, which the legend explains
	Moves, Stories []story         // the shards that a lost machine had, and some others
	Untimed        bool            // the times are unknown, so the picture shows only the order
	Summed         bool            // the lanes show loads instead of single attempts
	LeftOut        int             // shards that are not drawn
	Shared         int             // how many machines share the last lane
}

// lane is the row of one machine. Attempts that ran at the same time lie in different tracks.
type lane struct {
	Name        string
	Height, Bar int // in pixels: of the lane, and of one bar
	Away, Signs []mark
	Bars        []bar
	Areas       []area
	Slices      int // the width in which Areas are drawn
	Peak        int // the number of attempts at once that fills the lane of Areas
}

// mark is an element of a picture: a bar or, if it has no width, a symbol.
type mark struct {
	Class, Text string
	X, W        float64
	Y           int
}

// bar is an attempt, or the part of it in which its machine was not heard.
type bar struct {
	mark
	Ref, Title string // set if the bar is a link to its shard
	Label      *label // set if the bar has room for one
}

// area is the part of a machine's load that has one outcome.
type area struct{ Class, Path string }

// story describes the attempts of a shard in sentences.
type story struct {
	Name shardName
	Text string
}

// axis converts times to horizontal positions.
type axis struct{ from, to task.Instant }

func (a axis) at(t task.Instant) float64 { return a.width(min(max(t, a.from), a.to) - a.from) }

func (a axis) width(d task.Instant) float64 {
	return math.Round(1000*float64(d)/float64(a.to-a.from)) / 10
}

// bar returns a timeline bar that is wide enough to be seen. If to is 0, the bar extends to the end of the axis.
func (a axis) bar(class, text string, from, to task.Instant) mark {
	width := max(a.width(min(cmp.Or(to, a.to), a.to)-max(from, a.from)), 0.3)
	return mark{Class: class, Text: text, X: min(a.at(from), tenths(100-width)), W: width}
}

func (a axis) say(t task.Instant) string { return duration.Long(t.Sub(a.from).Seconds()) }

// draw lays out a timeline with one lane per machine.
func draw(t *apitype.Timeline) *picture {
	if len(t.Rows) == 0 {
		return nil
	}
	a := axis{t.From, max(t.To, t.From+1)}
	p := &picture{Untimed: t.Untimed, Used: map[string]bool{}}
	var say func(task.Instant) string
	if !p.Untimed {
		p.Scale, say = a.scale(), a.say
	}
	for _, l := range newest(t.Leaders, maxMarks) {
		text := l.Name + " became the leader"
		if !p.Untimed {
			text += " at " + say(l.At)
		}
		p.Leaders = append(p.Leaders, mark{Text: text, X: a.at(l.At)})
	}
	p.tell(t, say)
	var attempts []attempt
	p.Summed = slices.ContainsFunc(t.Machines, func(m apitype.TimelineMachine) bool { return m.Load != nil })
	if !p.Summed {
		attempts, p.LeftOut = attemptsOf(t), t.LeftOut
	}
	single, others := chooseLanes(t, attempts)
	for _, m := range single {
		l := &lane{Name: m.Name}
		for _, away := range newest(absences(t, m), maxMarks) {
			l.Away, p.Used["away"] = append(l.Away, a.bar("away", away.Why, away.From, away.To)), true
		}
		if own, _ := partition(attempts, func(at attempt) bool { return at.Node == m.ID }); m.Load == nil {
			p.drawBars(l, a, own)
		} else {
			p.drawLoad(l, m.Load)
		}
		p.Lanes = append(p.Lanes, l)
	}
	p.Shared = len(others)
	if p.Shared > 0 {
		l := &lane{Name: fmt.Sprintf("%d more", p.Shared)}
		p.drawLoad(l, sharedLoad(others, attempts, a))
		p.Lanes = append(p.Lanes, l)
	}
	return p
}

// attempt is an attempt with what a lane must know about it.
type attempt struct {
	apitype.TimelineAttempt
	name  shardName
	label label
	class string
	named bool // its bar has a name and a link
	step  int  // every step-th checkpoint is drawn
}

// attemptsOf returns the attempts to draw, the earliest first. If there are too many to name them all, those that have succeeded get no name.
func attemptsOf(t *apitype.Timeline) (all []attempt) {
	checkpoints, labels := 0, labelsOfRows(t.Rows)
	for i := range t.Rows {
		for _, at := range t.Rows[i].Attempts {
			all, checkpoints = append(all, attempt{TimelineAttempt: at, name: nameOfRow(&t.Rows[i]), label: labels[i], class: classOf(&at)}), checkpoints+len(at.Checkpoints)
		}
	}
	slices.SortStableFunc(all, func(a, b attempt) int { return cmp.Compare(a.From, b.From) })
	links := 0
	for i := range slices.Backward(all) {
		at := &all[i]
		at.named = links < maxLinks && (len(all) <= maxLinks || at.class != "good")
		if at.named {
			links++
		}
		at.step = 1 + checkpoints/maxCheckpoints
	}
	return all
}

// labelsOfRows returns the label of each shard. It compares the items of a stage with each other.
func labelsOfRows(rows []apitype.TimelineRow) []label {
	items, labels := map[string][]string{}, map[string]map[string]label{}
	for _, r := range rows {
		if r.Item != "" {
			items[r.Stage] = append(items[r.Stage], itemText(r.Item))
		}
	}
	for stage := range items {
		labels[stage] = labelsOf(items[stage])
	}
	return task.Map(rows, func(r apitype.TimelineRow) label {
		name := nameOfRow(&r)
		switch {
		case name.Item == "":
			number := strconv.Itoa(r.Shard)
			return label{Head: strings.TrimSuffix(name.String(), number), Key: number}
		case r.Item == "": // a range of numbers
			return label{Key: name.Item}
		}
		item := itemText(r.Item)
		l, more := labels[r.Stage][item], strings.TrimPrefix(name.Item, clip.Middle(item, maxItem))
		l.Head, l.Rest = clip.End(l.Head, maxItem/2), clip.End(l.Rest, maxItem/3)+more
		return l
	})
}

func nameOfRow(r *apitype.TimelineRow) shardName {
	return nameOf(&apitype.ShardView{Stage: r.Stage, Shard: r.Shard, Item: r.Item, Range: r.Range, Batch: r.Batch})
}

// classOf returns the colour of an attempt, which says how it has ended.
func classOf(at *apitype.TimelineAttempt) string {
	switch {
	case at.State == task.ShardSucceeded.String():
		return "good"
	case at.State == task.ShardRunning.String() || at.State == task.ShardAssigned.String():
		return "busy"
	case task.End(at.State).Interrupted():
		return "off"
	}
	return "bad"
}

// drawBars draws a machine's attempts. If the machine stopped answering, a bar is pale from the last contact on.
func (p *picture) drawBars(l *lane, a axis, attempts []attempt) {
	var busyUntil []task.Instant // for each track
	tracks := task.Map(attempts, func(at attempt) int {
		track := slices.IndexFunc(busyUntil, func(end task.Instant) bool { return end <= at.From })
		if track < 0 {
			track, busyUntil = len(busyUntil), append(busyUntil, 0)
		}
		busyUntil[track] = at.To
		if at.class == "busy" {
			busyUntil[track] = math.MaxInt64
		}
		return track
	})
	const gap, tallest, room = 2, 22, 120
	l.Bar = min(max(room/max(len(busyUntil), 1)-gap, 2), tallest)
	l.Height = max(len(busyUntil)*(l.Bar+gap)+gap, tallest+2*gap)
	for i, at := range attempts {
		y := gap + tracks[i]*(l.Bar+gap)
		var length string
		if !p.Untimed {
			length = took(cmp.Or(at.To, a.to).Sub(at.From).Seconds())
		}
		add := func(b bar) {
			b.Y = y
			p.Used[b.Class] = true
			if at.named {
				b.Ref, b.Title = at.name.Ref, wording.JoinFacts(at.name.String(), clip.End(cmp.Or(apitype.NameSignal(at.Reason), at.State), 40), length)
			}
			l.Bars = append(l.Bars, b)
		}
		sign := func(class, text string, when task.Instant) {
			l.Signs, p.Used[class] = append(l.Signs, mark{Class: class, Text: text, X: a.at(when), Y: y + l.Bar/2}), true
		}
		solid := bar{mark: a.bar(at.class, "", at.From, cmp.Or(at.Heard, at.To))}
		if at.named && solid.W >= 4 && l.Bar >= 14 {
			solid.Label = &at.label
			if at.class == "bad" { // red and green look alike to some people
				solid.Label.Sign = "✕ "
			}
		}
		add(solid)
		if at.Heard > 0 {
			add(bar{mark: a.bar("unheard", "", at.Heard, at.To)})
		}
		if !at.named {
			continue
		}
		for k := len(at.Checkpoints) - 1; k >= 0; k -= at.step { // always the last one, because the next attempt resumes from it
			sign("checkpoint", "◆", at.Checkpoints[k])
		}
		if at.State == string(task.EndLeaseExpired) {
			sign("expired", "▼", at.To)
		}
		if len(at.Refused) > 0 {
			sign("refused", "✖", at.Refused[0])
		}
	}
}

// drawLoad draws how many attempts a machine had at once, as stacked areas. What is not nothing is high enough to be seen.
func (p *picture) drawLoad(l *lane, load *apitype.TimelineLoad) {
	const height, least = 44, 3
	parts := []struct {
		class  string
		values []float64
	}{{"bad", load.Failed}, {"off", load.Interrupted}, {"busy", load.Running}, {"good", load.Succeeded}}
	for _, part := range parts {
		l.Slices = max(l.Slices, len(part.values))
	}
	sums, tops := make([]float64, l.Slices), make([]int, l.Slices)
	for _, part := range parts {
		for n, value := range part.values {
			sums[n] += value
			l.Peak = max(l.Peak, int(math.Ceil(sums[n]-0.05)), 1) // the values are rounded upwards
		}
	}
	l.Height = height
	for _, part := range parts {
		if len(part.values) == 0 {
			continue
		}
		path, before := fmt.Sprintf("M0 %d", height), 0
		for n := range tops {
			if n < len(part.values) && part.values[n] > 0 {
				tops[n] = min(tops[n]+max(int(math.Round(part.values[n]/float64(l.Peak)*(height-4))), least), height)
			}
			if tops[n] != before {
				path, before = path+fmt.Sprintf("H%dV%d", n, height-tops[n]), tops[n]
			}
		}
		// Each area reaches down to the ground, so the higher ones are drawn first.
		l.Areas, p.Used[part.class] = slices.Insert(l.Areas, 0, area{part.class, path + fmt.Sprintf("H%dV%dZ", l.Slices, height)}), true
	}
}

// tell describes some shards in words: first those of lost machines, then those with more history than their row in the table has.
func (p *picture) tell(t *apitype.Timeline, say func(task.Instant) string) {
	lost, others := partition(t.Rows, func(r apitype.TimelineRow) bool {
		return slices.ContainsFunc(r.Attempts, func(at apitype.TimelineAttempt) bool { return at.Heard > 0 })
	})
	odd, _ := partition(others, func(r apitype.TimelineRow) bool {
		return len(r.Attempts) > 1 || len(r.Attempts) == 1 && len(r.Attempts[0].Checkpoints) > 0
	})
	stories := task.Map(first(slices.Concat(lost, odd), maxStories), func(r apitype.TimelineRow) story {
		var sentences []string
		if n := len(r.Attempts) - maxMarks; n > 0 {
			sentences = []string{"Not shown: " + wording.Count(n, "earlier attempt") + "."}
		}
		for _, at := range newest(r.Attempts, maxMarks) {
			at.Reason = clip.End(apitype.NameSignal(at.Reason), 80)
			sentences = append(sentences, at.Say(t.Name(at.Node), say))
		}
		return story{nameOfRow(&r), strings.Join(sentences, " ")}
	})
	p.Moves = first(stories, min(len(lost), maxOpenStories))
	p.Stories = stories[len(p.Moves):]
}

// absences returns the periods in which a machine was away. It also derives them from its attempts, because the cluster marks a machine
// as silent only after a minute.
func absences(t *apitype.Timeline, m apitype.TimelineMachine) (out []apitype.TimelineAway) {
	all := slices.Clone(m.Away)
	for _, row := range t.Rows {
		for _, at := range row.Attempts {
			if at.Node == m.ID && at.Heard > 0 {
				all = append(all, apitype.TimelineAway{From: at.Heard, To: max(at.To, cmp.Or(at.Refused...)), Why: "silent"})
			}
		}
	}
	slices.SortFunc(all, func(a, b apitype.TimelineAway) int { return cmp.Compare(a.From, b.From) })
	for _, away := range all {
		away.To = cmp.Or(away.To, t.To)
		if last := len(out) - 1; last >= 0 && away.From <= out[last].To.Add(task.Minute) {
			out[last].To = max(out[last].To, away.To)
		} else if away.To > t.From {
			out = append(out, away)
		}
	}
	return out
}

// scale returns up to five labels for the time axis.
func (a axis) scale() (out []mark) {
	whole := a.to.Sub(a.from)
	step := task.Day * (1 + whole/task.Day/5)
	for _, seconds := range []task.Millis{1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, 3600, 2 * 3600, 6 * 3600, 12 * 3600} {
		if whole <= 5*seconds*task.Second {
			step = min(step, seconds*task.Second)
		}
	}
	for at := a.from; a.at(at) < 88; at = at.Add(step) {
		out = append(out, mark{Text: a.say(at), X: a.at(at)})
	}
	return out
}

// newest returns the last n items of a list.
func newest[T any](list []T, n int) []T { return list[max(len(list)-n, 0):] }
func first[T any](list []T, n int) []T  { return list[:min(len(list), n)] }
