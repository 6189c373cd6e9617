package web

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"html/template"
	"math"
	"net/url"
	"strconv"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/runline"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/size"
	"lanjobs/task/text/termtext"
	"lanjobs/task/text/wording"
)

// templateFuncs returns the functions that the templates use.
func templateFuncs(static map[string]string) template.FuncMap {
	return template.FuncMap{
		"static":      func(name string) string { return static[name] },
		"sign":        signOf,
		"stateName":   stateName,
		"jobState":    jobState,
		"counted":     wording.Count,
		"length":      duration.Long,
		"latency":     latency,
		"when":        when,
		"until":       func(t, now time.Time) string { return duration.Long(t.Sub(now).Seconds()) },
		"share":       func(n float64) string { return strconv.FormatFloat(n, 'f', 1, 64) },
		"gib":         func(megabytes int) string { return size.MiB(megabytes, size.Rough) },
		"request":     rand.Text,
		"cut":         cut,
		"plain":       plain,
		"fix":         fix,
		"pastable":    runline.ForPasting,
		"asTyped":     runline.AsTyped,
		"prose":       prose,
		"person":      person,
		"item":        itemText,
		"signal":      apitype.NameSignal,
		"maxPriority": func() int { return task.MaxPriority },
		"tasks":       taskNumbers,
		"say":         say,
		"note":        noteOf,
		"why":         whyText,
		"remark":      remarkOf,
		"timeLeft":    timeLeftOf,
		"again":       againLabel,
		"retryLink":   func(shards string) string { return "/dead/retry?" + url.Values{"of": {shards}}.Encode() },
		"gist":        gistOf,
		"shown":       func(text string) string { return strings.Map(visible, text) },
		"submitted":   submittedLink,
		"given":       givenValues,
		"away":        func(n apitype.NodeView) bool { return n.Away() },
		"usual":       usually,
		"facts":       shardFacts,
		"name":        nameOf,
		"bar":         barOf,
		"work":        func(j apitype.JobView) apitype.Counts { return j.Work() },
		"stageWork":   func(s apitype.StageView) apitype.Counts { return s.Work() },
		"jobTime":     jobTime,
		"timeSpent":   timeSpent,
		"unquoted":    func(g apitype.DeadGroup) int { return g.Unquoted() },
		"quoted":      quotedGroup,
		"command":     commandOf,
		"saving":      savingOf,
		"trim":        strings.TrimSpace,
		"lastLines":   lastLines,
		"waiting":     func(n apitype.Counts) int { return n.Pending + n.Waiting },
		"bytes":       task.Bytes,
		"middle":      clip.Middle,
		"minus":       func(a, b int) int { return a - b },
		"curve":       sparkOf,
		"list":        func(items ...any) []any { return items },
		"linkTo":      alertLink,
		"lower":       strings.ToLower,
		"int":         func(n uint64) int { return int(n) },
	}
}

// signs has a symbol for each state, so that states do not differ only by colour.
var signs = map[string]string{
	"succeeded": "✓", "partial": "✓", "ready": "✓", "active": "✓", "healthy": "✓", "open": "▷",
	"failed": "✕", "failing": "✕", "unstable": "✕", "unable": "✕", "no_leader": "✕", "invalid": "✕", "degraded": "!",
	"running": "▶", "assigned": "▶", "pending": "·", "waiting": "·", "backoff": "↻", "cancelled": "⊘", "expired": "⊘", "skipped": "–",
	"high": "✕", "low": "!", "note": "·", "ok": "✓", "warn": "!", "bad": "✕",
	"silent": "☾", "stopped": "■", "asleep": "☾", "draining": "↓", "yielding": "Ⅱ", "frozen": "Ⅱ", "paused": "Ⅱ", "full": "■", "blocked": "■", "over": "–",
}

func signOf(state any) string { return cmp.Or(signs[fmt.Sprint(state)], "·") }

// stateName returns what a page calls a state. Most have the name that the API gives them.
func stateName(state any) string {
	name := fmt.Sprint(state)
	switch name {
	case apitype.NoLeader:
		return "cannot take changes"
	case apitype.NodeDraining:
		return "gets no new work"
	case task.NodeYielding:
		return "left to its owner"
	}
	return name
}

// jobState returns the state of a job for the template "state". For the API, a paused job is running or pending.
func jobState(j apitype.JobView) string {
	if j.Paused {
		return "paused"
	}
	return string(j.State)
}

// plain returns the last n characters of a task's output, without terminal escape sequences.
func plain(output string, n int) string {
	return string(newest([]rune(termtext.Plain(output)), n))
}

// lastLines returns the end of a task's output, where the reason for a failure usually is.
func lastLines(output string) string {
	return strings.Join(newest(strings.Split(strings.TrimSpace(plain(output, 600)), "\n"), 5), "\n")
}

// quotedGroup returns the tasks of a group that have one of its messages.
func quotedGroup(g apitype.DeadGroup, m apitype.DeadMessage) apitype.DeadGroup {
	return apitype.DeadGroup{Stage: g.Stage, Count: m.Count, Shards: m.Shards, Items: m.Items}
}

// fix converts a text to HTML, and puts its commands in <code> tags.
func fix(text string) template.HTML {
	var out strings.Builder
	for _, piece := range paste.Split(text) {
		escaped := template.HTMLEscapeString(piece.Text)
		if piece.IsCommand {
			escaped = "<code>" + escaped + "</code>"
		}
		out.WriteString(escaped)
	}
	return template.HTML(out.String()) //nolint:gosec // each piece was escaped
}

// cut shortens a text to n characters. A command that does not fit is left out.
func cut(text string, n int) string {
	plain := paste.Plain(text)
	short := clip.End(plain, n)
	if short == plain {
		return plain
	}
	return paste.Start(text, len(short)-len(clip.Ellipsis)) + clip.Ellipsis
}

// latency formats a duration, in milliseconds if it is less than a second.
func latency(seconds float64) string {
	if seconds < 1 {
		return fmt.Sprintf("%.0f ms", 1000*seconds)
	}
	return duration.Long(seconds)
}

// when formats a time as an HTML <time> element. static/times.js converts it to the browser's time zone.
func when(t any) template.HTML {
	var at time.Time
	switch t := t.(type) {
	case time.Time:
		at = t
	case *time.Time:
		if t == nil {
			return "-"
		}
		at = *t
	case int64: // Unix milliseconds
		at = time.UnixMilli(t)
	}
	return template.HTML(fmt.Sprintf(`<time datetime="%s">%s</time>`, at.UTC().Format(time.RFC3339), at.UTC().Format("2 Jan 15:04:05 UTC"))) //nolint:gosec // a formatted time needs no escaping
}

// commandOf returns the command of a job, unless that belongs to the recipe video. Nobody has typed that one, and it works only in a task.
func commandOf(j apitype.JobView) string {
	if strings.HasPrefix(j.Command, "lanjobs task video ") {
		return ""
	}
	return j.Command
}

// noteOf returns why a job waits, or how long it still takes.
func noteOf(j apitype.JobView) string { return wording.JoinFacts(remarkOf(j), timeLeftOf(j)) }

// remarkOf returns the API's note about a job, unless that is the command to retry, for which the page shows a button. It leaves out
// how many shards have failed, because the job's bar says that.
func remarkOf(j apitype.JobView) string {
	if hasFailed(&j) && j.Shards.Failed > 0 {
		return ""
	}
	return prose(j.NoteWith(""))
}

// timeLeftOf returns how long a job still takes, and how long it usually takes.
func timeLeftOf(j apitype.JobView) string {
	var facts []string
	if j.LeftSeconds != nil {
		facts = append(facts, "about "+duration.Short(*j.LeftSeconds)+" left")
	}
	if j.UsualSeconds != nil {
		facts = append(facts, "usually "+duration.Short(*j.UsualSeconds))
	}
	return wording.JoinFacts(facts...)
}

// againLabel returns the label of the button that retries what has failed or was cancelled in a job, or "" if a retry cannot help.
func againLabel(j apitype.JobView) string {
	stopped := j.State.Final() && j.State != task.JobSucceeded
	wasCutShort := j.Shards.Cancelled > 0 && j.State != task.JobFailed && j.State != task.JobPartial
	switch {
	case j.IsExec, j.Stopping:
		return ""
	case stopped && (j.Shards.Failed == 0 || wasCutShort):
		return "Run the rest"
	case j.Shards.Failed == 0, j.OverFileLimit:
		return ""
	case j.Items != nil:
		return "Run " + wording.Count(j.Items.Failed, "item") + " again"
	}
	return "Run " + wording.Count(j.Shards.Failed, "task") + " again"
}

// took formats how long something ran. Short work gets tenths of a second, because a column of 0s says nothing.
func took(seconds float64) string {
	if seconds < 9.95 {
		return fmt.Sprintf("%.1fs", max(seconds, 0))
	}
	return duration.Long(math.Round(seconds))
}

// jobTime returns how long a job has run, for a list. It returns "" if the job has not started.
func jobTime(j apitype.JobView) string {
	if j.HadBreak {
		return sinceStart(j) + " with breaks"
	}
	return sinceStart(j)
}

// phrase is a text with one stressed part.
type phrase struct{ Before, Stressed, After string }

// timeSpent says how long a job has run. It returns nil if the job has not started.
func timeSpent(j apitype.JobView) *phrase {
	switch {
	case j.Started == nil:
		return nil
	case j.Ended != nil && j.HadBreak:
		return &phrase{"ended", sinceStart(j), " after its first start"}
	case j.Ended != nil:
		return &phrase{"took", sinceStart(j), ""}
	case j.HadBreak || j.Paused:
		return &phrase{"first started", sinceStart(j), " ago"}
	}
	return &phrase{"running for", sinceStart(j), ""}
}

// sinceStart returns the time from a job's first start until its end or now, or "". It does not use this machine's clock, which may be wrong.
func sinceStart(j apitype.JobView) string {
	switch {
	case j.Started == nil:
		return ""
	case j.Ended != nil:
		return took(j.Ended.Sub(*j.Started).Seconds())
	}
	return duration.Long(j.AgeSeconds - j.Started.Sub(j.Submitted).Seconds())
}

// shardTime returns how long the latest attempt of a shard has run. It returns "" for a shard that waits, where that would pass for the wait.
func shardTime(s *apitype.ShardView) string {
	waits := s.State == task.ShardPending.String() || s.State == "backoff" || s.State == "waiting"
	if waits || len(s.History) == 0 {
		return ""
	}
	return took(s.History[len(s.History)-1].Seconds)
}

// barOf lays out a progress bar, which only finished work fills. A part that is not empty is wide enough to be seen, even if it is one
// shard of a million.
func barOf(n apitype.Counts) (parts []mark) {
	const least = 1.5
	counts, rest := []int{n.Succeeded, n.Failed, n.Total - n.Succeeded - n.Failed}, 100.0
	for _, count := range counts {
		if count > 0 {
			rest -= least
		}
	}
	x := 0.0
	for i, class := range []string{"good", "bad"} {
		if counts[i] > 0 {
			end := x + least + rest*float64(counts[i])/float64(n.Total)
			parts, x = append(parts, mark{Class: class, X: tenths(x), W: tenths(tenths(end) - tenths(x))}), end
		}
	}
	return parts
}

func tenths(x float64) float64 { return math.Round(10*x) / 10 }

// usually returns how long the last successful run of a schedule took, or "".
func usually(runs []apitype.RunView) string {
	for _, r := range runs {
		if r.State == task.JobSucceeded && r.Started != nil && r.Ended != nil && !r.HadBreak {
			return duration.Short(r.Ended.Sub(*r.Started).Seconds())
		}
	}
	return ""
}

// shardFacts summarizes a shard in one line: its number, progress, machine, time and checkpoint. It leaves out the rest of the lease, which
// people take for the time to finish.
func shardFacts(s *apitype.ShardView) string {
	facts := []string{"task " + s.Ref(), s.Headway()}
	if s.NodeName != "" {
		facts = append(facts, "on "+s.NodeName)
	}
	facts = append(facts, shardTime(s))
	if s.CheckpointSeq > 0 {
		facts = append(facts, fmt.Sprintf("checkpoint %d", s.CheckpointSeq))
	}
	return wording.JoinFacts(facts...)
}
