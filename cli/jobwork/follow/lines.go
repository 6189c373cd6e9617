package follow

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/lazy"
)

// Progress returns a display that draws a progress bar on a terminal, and prints lines elsewhere. With -q it shows nothing. Call it before
// other goroutines use the screen.
func Progress(r *report.Reporter) Display { return progressOn(r, false) }

// Brief returns the progress display for a command that shows the output of one job and sums it up. It omits the progress of a job with one
// shard.
func Brief(r *report.Reporter) Display { return progressOn(r, true) }

func progressOn(r *report.Reporter, brief bool) Display {
	s := r.Screen
	l := &lines{screen: s, report: r, news: newNews(), brief: brief, said: map[string]saidLine{}, told: map[string]bool{}, startOvers: startOvers{}}
	if s.ErrTTY && !s.Quiet {
		return newBar(l)
	}
	return l
}

// maxLineGap is the longest time without a progress line. minLineGap is the shortest time between two lines about a stage whose state has not
// changed.
const (
	maxLineGap    = 30 * time.Second
	minLineGap    = time.Second
	transferEvery = 10 * time.Second
)

// lines prints a line for each change, and at least one every 30 s.
type lines struct {
	*news
	screen   *screen.Screen
	report   *report.Reporter
	brief    bool // print progress only for jobs with several shards
	said     map[string]saidLine
	told     map[string]bool // the reasons for a move or a delay that the calm form has printed; delays lack their numbers
	waits    waits
	stuck    bool
	isSingle bool // the terminal has the output of one task, and no bar

	startOvers   startOvers
	nextTransfer time.Duration // when the progress of a transfer may be shown again
}

type saidLine struct {
	text, state string
	at          time.Duration
}

func (l *lines) open(list shardLister) {
	if !l.screen.Quiet {
		l.list = list
	}
}

func (l *lines) update(jobs []apitype.JobView) {
	l.tell(jobs)
	for i := range jobs {
		j := &jobs[i]
		l.transfer(jobs, j)
		if l.brief && j.Work().Total <= 1 {
			continue
		}
		for _, st := range j.Stages {
			if st.State != "waiting" {
				l.stage(jobPrefix(jobs, j)+st.Name, st)
			}
		}
	}
}

// tell prints the news, why jobs wait, and which machines fail or do not answer.
func (l *lines) tell(jobs []apitype.JobView) {
	l.stuck, l.many = false, len(jobs) > 1
	l.flush()
	for i := range jobs {
		j := &jobs[i]
		l.tellStartOvers(jobs, j)
		if text := l.waits.update(j, l.screen.Clock.Awake()); text != "" && !l.isInSubmitNote(j) {
			l.delay(jobPrefix(jobs, j) + text)
		}
		for _, text := range append(l.faults.due(j), l.absences.due(j, l.screen.Clock.Awake())...) {
			l.delay(jobPrefix(jobs, j) + text)
		}
	}
}

// tellStartOvers keeps a restart in a workdir on the terminal, where other news only pass through the progress line. A log has all news,
// and flushCalmly reports on a single task.
func (l *lines) tellStartOvers(jobs []apitype.JobView, j *apitype.JobView) {
	if !l.report.Calm() || l.isSingle {
		return
	}
	if names := l.startOvers.due(j); names != "" {
		l.report.Note("lanjobs: starting over after an interruption: %s%s.", jobPrefix(jobs, j), names)
	}
}

func (l *lines) transfer(jobs []apitype.JobView, j *apitype.JobView) {
	if now := l.screen.Clock.Awake(); j.Transfer != "" && now >= l.nextTransfer {
		l.nextTransfer = now + transferEvery
		l.progress(jobPrefix(jobs, j) + screen.OneLine(j.Transfer))
	}
}

func (l *lines) stage(name string, st apitype.StageView) {
	now, last := l.screen.Clock.Awake(), l.said[name]
	text := name + " " + stageWords(st)
	isReminderDue := st.State == "open" && now-last.at >= maxLineGap
	if text == last.text && !isReminderDue {
		return
	}
	if st.State == last.state && last.text != "" && now-last.at < minLineGap {
		return
	}
	l.said[name] = saidLine{text, st.State, now}
	l.line(text)
}

func (l *lines) line(text string) {
	l.report.Note("%s %s", l.report.Now(), text)
}

// progress shows a text that the calm form lets pass through the progress line.
func (l *lines) progress(text string) {
	if l.report.Calm() {
		l.report.Progress("%s", text)
	} else {
		l.line(text)
	}
}

// isInSubmitNote reports whether the calm form has just said why a job waits, in the note about its submit.
func (l *lines) isInSubmitNote(j *apitype.JobView) bool {
	reason, found := j.NoteWithoutLabel()
	return found && l.report.Calm() && l.report.HasJustSaid(reason)
}

// delay says what holds up a job. A stuck job must not look like a slow one, so the line stays. The calm form prints no reminders.
func (l *lines) delay(text string) {
	if l.report.Calm() {
		reason := durations().ReplaceAllString(text, "")
		if l.told[reason] {
			return
		}
		l.told[reason] = true
	}
	l.line(text)
}

func (l *lines) trouble(text string) {
	if !l.stuck {
		l.stuck = true
		l.line(text + " Waiting.")
	}
}

func (l *lines) close() {
	l.flush()
	if l.repeats != nil {
		for _, text := range l.repeats.summary() {
			l.line(text)
		}
	}
}

func (l *lines) flush() {
	if l.report.Calm() {
		l.flushCalmly()
		return
	}
	for _, text := range l.take() {
		l.line(text)
	}
}

// flushCalmly lets the news pass through the progress line. The restart of a single task stays, because its output begins again. So does
// the first move for each machine and cause.
func (l *lines) flushCalmly() {
	for i, x := range l.notes {
		switch {
		case l.isSingle && x.restart != "":
			l.report.EndProgress()
			l.report.Note("lanjobs: %s.", x.restart)
		case x.move != "" && !l.told[x.move]:
			l.told[x.move] = true
			item, number := l.names(x)
			l.report.Note("lanjobs: %s has moved to %s from %s.", cmp.Or(item, number), x.movedTo, x.move)
		case i < len(l.notes)-1: // nobody would see it
		case l.isSingle:
			l.progress(x.text)
		default:
			item, number := l.names(x)
			l.progress(cmp.Or(item, number) + " " + x.text)
		}
	}
	l.notes = nil
}

// stageWords returns a text such as "14/24 done, 6 running, 1 retrying, 1 failed".
func stageWords(st apitype.StageView) string {
	n := st.Work()
	words := fmt.Sprintf("%d/%d done, %d running", n.Succeeded, n.Total, n.Active())
	words += screen.Optional(", %d retrying", n.Backoff)
	words += screen.Optional(", %d failed", n.Failed)
	words += screen.Optional(", %d cancelled", n.Cancelled)
	if st.State != "open" {
		words += " (" + st.State + ")"
	}
	return words
}

// jobPrefix returns the job's name as a prefix for a progress line, or "" if only one job is shown.
func jobPrefix(jobs []apitype.JobView, j *apitype.JobView) string {
	if len(jobs) < 2 {
		return ""
	}
	return j.Name + "/"
}

// waits decides when to print why a job is waiting: after it has been idle for a moment, when the reason changes, and every 30 s.
type waits struct {
	idle map[task.JobID]time.Duration // when each job last had a running shard
	said map[task.JobID]saidLine
}

// waitsAfter is how long a job must be idle before the reason is printed. A short pause between two shards is normal.
const waitsAfter = 2 * time.Second

// durations matches the numbers and times in a sentence, but not the digits in the name of a machine.
var durations = lazy.Regexp(`\s\d\S*`)

var digits = lazy.Regexp(`\d`)

// update returns the reason why a job waits if it is time to print it, and "" otherwise.
func (w *waits) update(j *apitype.JobView, now time.Duration) string {
	if w.idle == nil {
		w.idle, w.said = map[task.JobID]time.Duration{}, map[task.JobID]saidLine{}
	}
	if j.State.Final() || j.Note == "" || j.Shards.Active() > j.Frozen {
		delete(w.idle, j.ID)
		return ""
	}
	since, idle := w.idle[j.ID]
	if !idle {
		w.idle[j.ID] = now
		return ""
	}
	last, reason := w.said[j.ID], digits().ReplaceAllString(j.Note, "") // ignore digits, or a countdown would be printed at each step
	if now-since < waitsAfter || reason == last.text && now-last.at < maxLineGap {
		return ""
	}
	w.said[j.ID] = saidLine{text: reason, at: now}
	if strings.HasPrefix(j.Note, "waiting for ") {
		return j.Note
	}
	return "waits: " + j.Note
}

// Silent returns a display that shows nothing.
func Silent(s *screen.Screen) Display {
	return Brief(report.New(&screen.Screen{Clock: s.Clock, Quiet: true}))
}
