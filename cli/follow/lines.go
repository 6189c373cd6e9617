package follow

import (
	"fmt"
	"strings"
	"time"

	"lanjobs/cli/screen"
	"lanjobs/task"
)

// Progress returns bars on a terminal and lines elsewhere, both on standard error, and nothing with -q.
func Progress(s *screen.Screen) []Display {
	switch {
	case s.Quiet:
		return nil
	case s.ErrTTY:
		return []Display{&bars{screen: s, news: NewNews()}}
	}
	return []Display{&Lines{Screen: s, News: NewNews()}}
}

// lineEvery is the longest time without a progress line. lineMost is the shortest time between two lines about a stage whose state has not
// changed.
const (
	lineEvery     = 30 * time.Second
	lineMost      = time.Second
	transferEvery = 10 * time.Second
)

// Lines prints a line for each change, and at least one every 30 s.
type Lines struct {
	Screen *screen.Screen
	News   *news
	Calm   bool // print progress only for jobs with several shards
	said   map[string]saidLine
	waits  waits
	stuck  bool

	nextTransfer time.Duration // when the progress of a transfer may be shown again
}

type saidLine struct {
	text, state string
	at          time.Duration
}

func (l *Lines) update(jobs []task.JobView) {
	l.stuck, l.News.many = false, len(jobs) > 1
	for _, text := range l.News.take() {
		l.line(text)
	}
	for i := range jobs {
		j := &jobs[i]
		if text := l.waits.update(j, l.Screen.Clock.Awake()); text != "" {
			l.line(jobPrefix(jobs, j) + text)
		}
		if now := l.Screen.Clock.Awake(); j.Transfer != "" && now >= l.nextTransfer {
			l.nextTransfer = now + transferEvery
			l.line(jobPrefix(jobs, j) + screen.OneLine(j.Transfer))
		}
		if l.Calm && j.Shards.Total <= 1 {
			continue
		}
		for _, st := range j.Stages {
			if st.State == "waiting" {
				continue
			}
			l.stage(jobPrefix(jobs, j)+st.Name, st)
		}
	}
}

func (l *Lines) stage(name string, st task.StageView) {
	if l.said == nil {
		l.said = map[string]saidLine{}
	}
	now, last := l.Screen.Clock.Awake(), l.said[name]
	text := name + " " + stageWords(st)
	if text == last.text && now-last.at < lineEvery || text == last.text && st.State != "open" {
		return
	}
	if st.State == last.state && last.text != "" && now-last.at < lineMost {
		return
	}
	l.said[name] = saidLine{text, st.State, now}
	l.line(text)
}

func (l *Lines) line(text string) {
	l.Screen.Say("%s %s", l.Screen.Clock.Wall().Local().Format(time.TimeOnly), text)
}

func (l *Lines) event(e task.Event) { l.News.add(e) }

func (l *Lines) trouble(text string) {
	if !l.stuck {
		l.stuck = true
		l.line(text + " Waiting.")
	}
}

func (l *Lines) close() {
	for _, text := range l.News.take() {
		l.line(text)
	}
}

// stageWords returns a text such as "14/24 done, 6 running, 1 retrying, 0 dead".
func stageWords(st task.StageView) string {
	n := st.Shards
	words := fmt.Sprintf("%d/%d done, %d running", n.Succeeded, n.Total, n.Running+n.Assigned)
	if n.Backoff > 0 {
		words += fmt.Sprintf(", %d retrying", n.Backoff)
	}
	if n.Failed > 0 {
		words += fmt.Sprintf(", %d dead", n.Failed)
	}
	if n.Cancelled > 0 {
		words += fmt.Sprintf(", %d cancelled", n.Cancelled)
	}
	if st.State != "open" {
		words += " (" + st.State + ")"
	}
	return words
}

// jobPrefix names the job if there are several.
func jobPrefix(jobs []task.JobView, j *task.JobView) string {
	if len(jobs) < 2 {
		return ""
	}
	return j.Name + "/"
}

// waits finds out when to say why a job does not make progress: after nothing has run for a moment, when the reason changes, and every 30
// s.
type waits struct {
	idle map[task.JobID]time.Duration // when each job last had a running shard
	said map[task.JobID]saidLine
}

// waitsAfter is how long nothing may run before that is reported. Between two shards there is always a short pause.
const waitsAfter = 2 * time.Second

// update returns the text that is due for a job, "" if there is none.
func (w *waits) update(j *task.JobView, now time.Duration) string {
	if w.idle == nil {
		w.idle, w.said = map[task.JobID]time.Duration{}, map[task.JobID]saidLine{}
	}
	if j.State.Final() || j.Note == "" || j.Shards.Running+j.Shards.Assigned > 0 {
		delete(w.idle, j.ID)
		return ""
	}
	since, idle := w.idle[j.ID]
	if !idle {
		w.idle[j.ID] = now
		return ""
	}
	last, reason := w.said[j.ID], withoutDigits(j.Note)
	if now-since < waitsAfter || reason == last.text && now-last.at < lineEvery {
		return ""
	}
	w.said[j.ID] = saidLine{text: reason, at: now}
	return "waits: " + j.Note
}

// withoutDigits makes reasons equal that differ only in the remaining time.
func withoutDigits(s string) string {
	return strings.Map(func(r rune) rune {
		if r >= '0' && r <= '9' {
			return -1
		}
		return r
	}, s)
}
