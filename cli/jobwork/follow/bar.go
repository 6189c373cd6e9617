package follow

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/wording"
)

const (
	// The bar shrinks in a narrow window.
	maxBarCells = 24
	minBarCells = 8

	machinesEvery = 2 * time.Second // how often the machines at work are requested
	machinesNamed = 4
	latestColumns = 24
)

// bar shows the progress of jobs in one line of a terminal. With --verbose, news are printed above it, and equal ones only once.
type bar struct {
	*lines
	jobs     []apitype.JobView
	machines []string
	askAt    time.Duration // when the machines are requested again
}

func newBar(l *lines) *bar {
	l.repeats, l.quotes = &repeats{}, !l.brief
	if l.report.Calm() {
		l.repeats, l.quotes = nil, false // each piece of news replaces the last one, and the command tells its failures at the end
	}
	l.report.EndProgress()
	l.screen.StatusLine().Begin()
	return &bar{lines: l}
}

func (b *bar) update(jobs []apitype.JobView) {
	b.jobs = jobs
	b.isSingle = b.brief && jobs[0].Work().Total <= 1
	b.tell(jobs)
	if b.isSingle {
		b.transfer(jobs, &jobs[0])
		return
	}
	p := progressOf(jobs)
	if now := b.screen.Clock.Awake(); p.Active() == 0 {
		b.machines, b.askAt = nil, now
	} else if now >= b.askAt {
		b.machines, b.askAt = b.atWork(jobs), now+machinesEvery
	}
	p.machines = b.machines
	p.latest = b.report.Latest()
	b.report.Bar(p.line(b.screen.Err()))
}

// atWork returns the names of the machines that run shards of the jobs.
func (b *bar) atWork(jobs []apitype.JobView) (names []string) {
	for _, j := range jobs {
		if j.Shards.Active() == 0 {
			continue
		}
		for _, v := range b.list(j.ID, url.Values{"state": {task.ShardAssigned.String() + "," + task.ShardRunning.String()}}) {
			if !slices.ContainsFunc(j.Absent, func(a apitype.Absence) bool { return a.Node == v.Node }) {
				names = append(names, screen.OneLine(v.NodeName))
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// close removes the bar. A line for each ended job takes its place, unless the command reports that job itself.
func (b *bar) close() {
	b.lines.close()
	b.report.EndProgress()
	for _, j := range b.jobs {
		if !b.brief && j.State.Final() && j.State != task.JobFailed {
			b.report.Note("%s", Summary(&j))
		}
	}
}

// Summary returns a text such as "film succeeded: 24/24 in 4m10s".
func Summary(j *apitype.JobView) string {
	return fmt.Sprintf("%s %s: %d/%d in %s", j.Name, j.State, j.Work().Succeeded, j.Work().Total, duration.Long(RunSeconds(j)))
}

// progress is what the bar says.
type progress struct {
	apitype.Counts
	subject  string // the open stages of a job that has several, or how many jobs have ended
	time     string
	transfer string
	latest   string // the newest file or event
	machines []string
}

func progressOf(jobs []apitype.JobView) (p progress) {
	ended := 0
	for _, j := range jobs {
		n := j.Work()
		p.Total = p.Total + n.Total
		p.Succeeded = p.Succeeded + n.Succeeded
		p.Running = p.Running + n.Active()
		p.Backoff = p.Backoff + n.Backoff
		p.Failed = p.Failed + n.Failed
		p.transfer = cmp.Or(p.transfer, screen.OneLine(j.Transfer))
		if j.State.Final() {
			ended++
		}
	}
	if len(jobs) > 1 {
		p.subject = fmt.Sprintf("%d/%d jobs", ended, len(jobs))
		return p
	}
	j := &jobs[0]
	var open []string
	for _, st := range j.Stages {
		if len(j.Stages) > 1 && st.State == task.StageOpen.String() {
			open = append(open, st.Name)
		}
	}
	p.subject, p.time = wording.FirstFew(open, 2, ", "), cmp.Or(TimeLeft(j), duration.Short(RunSeconds(j))+" so far")
	return p
}

// line returns the bar with as many facts as fit into the window.
func (p progress) line(s *screen.Stream) string {
	type fact struct {
		text  string
		style screen.Style
		rank  int // the fact with the highest rank is left out first
	}
	facts := slices.DeleteFunc([]fact{
		{fmt.Sprintf("%d/%d done", p.Succeeded, p.Total), screen.Plain, 0},
		{screen.Optional("%d running", p.Running), screen.Plain, 3},
		{screen.Optional("%d retrying", p.Backoff), screen.Yellow, 4},
		{screen.Optional("%d failed", p.Failed), screen.Red, 1},
		{p.time, screen.Plain, 2},
		{p.subject, screen.Plain, 5},
		{p.transfer, screen.Plain, 6},
		{screen.Optional("on %s", wording.FirstFew(p.machines, machinesNamed, ", ")), screen.Plain, 7},
		{screen.ClipMiddle(p.latest, latestColumns), screen.Plain, 6},
	}, func(f fact) bool { return f.text == "" })
	join := func(paint func(screen.Style, string) string) string {
		return s.Text(strings.Join(task.Map(facts, func(f fact) string { return paint(f.style, f.text) }), " · "))
	}
	for {
		plain := join(func(_ screen.Style, text string) string { return text })
		cells := min(s.BarRoom("  "+plain), maxBarCells)
		switch {
		case cells >= minBarCells:
			return s.Bar(p.Counts, cells) + "  " + join(s.Paint)
		case len(facts) == 1 || facts[len(facts)-1].rank == 1 && len(facts) == 2:
			return s.ClipLine(plain)
		}
		last := slices.MaxFunc(facts, func(a, b fact) int { return a.rank - b.rank })
		facts = slices.DeleteFunc(facts, func(f fact) bool { return f == last })
	}
}

// RunSeconds returns how long a job has run. It uses only times of the cluster, since the clock of this machine may be wrong.
func RunSeconds(j *apitype.JobView) float64 {
	switch {
	case j.Started != nil && j.Ended != nil:
		return j.Ended.Sub(*j.Started).Seconds()
	case j.Ended != nil: // the job ended without starting
		return j.Ended.Sub(j.Submitted).Seconds()
	case j.Started != nil:
		return j.AgeSeconds - j.Started.Sub(j.Submitted).Seconds()
	}
	return j.AgeSeconds
}

// TimeLeft formats the estimated remaining time of a job. It returns "" if there is no estimate. Until one of several shards is done, the
// estimate comes from an earlier job of the same name, which may have done something else.
func TimeLeft(j *apitype.JobView) string {
	n := j.Work()
	isFromEarlierJob := n.Total > 1 && n.Succeeded == 0
	if j.LeftSeconds == nil || *j.LeftSeconds < 1 || isFromEarlierJob {
		return ""
	}
	return "about " + duration.Short(*j.LeftSeconds) + " left"
}
