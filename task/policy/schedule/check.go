package schedule

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"lanjobs/task"
)

// Check returns all errors in a schedule, each with a suggested fix. A node calls it before it accepts a schedule. A stored
// schedule is not checked again, because its `at` time may have passed since.
func Check(spec *Spec, now time.Time) []task.Diagnostic {
	c := compile(spec)
	if len(c.diags) > 0 {
		return c.diags
	}
	switch c.kind {
	case kindCron:
		from := max(now.Unix(), minWall)
		moment, _, ok := nextCron(&c.cron, c.zone, from+1)
		if !ok || moment > from+MustFireIn*yearSeconds {
			c.say("cron")(fmt.Sprintf("%q does not fire within %d years: no date fits day of month and month", spec.Cron, MustFireIn),
				"write a day that the month has; 28 is in all of them")
		}
	case kindAt:
		if c.at.Before(now) {
			c.say("at")(fmt.Sprintf("%q is in the past: it was %s ago", spec.At, inWords(task.MillisOf(now.Sub(c.at)))),
				"write a later time, or leave schedule out to run now")
		}
	}
	return c.diags
}

type kind uint8

const (
	kindNone kind = iota
	kindCron
	kindEvery
	kindAt
	kindAfter
)

// compiled holds a parsed schedule, or the errors found in it.
type compiled struct {
	kind    kind
	cron    cron
	zone    *time.Location
	at      time.Time // time of a one-off schedule
	nominal string    // the unique name of the one-off run
	diags   []task.Diagnostic
}

func (c *compiled) report(path, message, suggestion string) {
	c.diags = append(c.diags, task.Diagnostic{Path: strings.TrimSuffix("schedule."+path, "."), Message: message, Suggestion: suggestion})
}

func (c *compiled) say(path string) func(message, suggestion string) {
	return func(message, suggestion string) { c.report(path, "schedule."+path+": "+message, suggestion) }
}

func compile(spec *Spec) compiled {
	var c compiled
	if zone, message, suggestion := loadZone(spec.Timezone); zone != nil {
		c.zone = zone
	} else {
		c.say("timezone")(message, suggestion)
	}
	c.times(spec)
	c.words(spec)
	if c.kind == kindAfter {
		c.after(spec)
	} else {
		c.bounds(spec)
	}
	return c
}

func (c *compiled) times(spec *Spec) {
	var given []string
	if spec.After != "" {
		given, c.kind = append(given, "after"), kindAfter
	}
	if spec.Cron != "" {
		given, c.kind = append(given, "cron"), kindCron
		c.cron = parseCron(spec.Cron, c.say("cron"))
	}
	if spec.Every != 0 {
		given, c.kind = append(given, "every"), kindEvery
		if spec.Every < MinEvery || spec.Every > MaxEvery {
			c.report("every", fmt.Sprintf("schedule.every %s is outside the range 1s to %s", inWords(spec.Every), inWords(MaxEvery)), "as in  every: 5m")
		}
	}
	if spec.At != "" {
		given, c.kind = append(given, "at"), kindAt
		c.at, c.nominal = parseAt(spec.At, cmp.Or(c.zone, time.UTC), c.say("at"))
	}
	switch len(given) {
	case 0:
		c.report("", "the schedule has no time", `give one of  cron: "0 3 * * *"  every: 5m  at: YYYY-MM-DDT18:00  after: import`)
	case 1:
	default:
		c.report("", "the schedule has "+strings.Join(given, " and ")+", but only one of them is allowed", "keep one, and write a separate job for each of the others")
	}
}

func (c *compiled) words(spec *Spec) {
	switch spec.Overlap {
	case task.OverlapSkip, task.OverlapQueue, task.OverlapReplace, task.OverlapAllow:
	default:
		c.report("overlap", fmt.Sprintf("schedule.overlap %q is not known", spec.Overlap), "one of skip, queue, replace, allow")
	}
	switch spec.Missed {
	case task.MissedSkip, task.MissedOnce, task.MissedAll:
	default:
		c.report("missed", fmt.Sprintf("schedule.missed %q is not known", spec.Missed), "one of once, skip, all")
	}
}

func (c *compiled) bounds(spec *Spec) {
	if spec.MissedWithin != 0 && spec.MissedWithin < MinGrace || spec.MissedWithin > MaxGrace {
		suggestion := "to drop all missed runs, write  missed: skip"
		if spec.MissedWithin > MaxGrace {
			suggestion = "as in  missed_within: 1d"
		}
		c.report("missed_within", fmt.Sprintf("schedule.missed_within %s is outside the range %s to %s", inWords(spec.MissedWithin), inWords(MinGrace), inWords(MaxGrace)), suggestion)
	}
	switch {
	case spec.MissedMax < 0 || spec.MissedMax > MaxMissed:
		c.report("missed_max", fmt.Sprintf("schedule.missed_max %d is outside the range 1 to %d", spec.MissedMax, MaxMissed), "as in  missed_max: 5")
	case spec.MissedMax > 0 && spec.Missed != task.MissedAll:
		c.report("missed_max", "schedule.missed_max has no effect without missed: all", "add  missed: all")
	}
	switch {
	case spec.Jitter < 0 || spec.Jitter > MaxJitter:
		c.report("jitter", fmt.Sprintf("schedule.jitter %s is outside the range 0 to %s", inWords(spec.Jitter), inWords(MaxJitter)), "as in  jitter: 10m")
	case spec.Every >= MinEvery && spec.Jitter >= spec.Every:
		c.report("jitter", fmt.Sprintf("schedule.jitter %s is not shorter than every %s", inWords(spec.Jitter), inWords(spec.Every)),
			"write a jitter of at most half of every")
	}
}

var (
	momentLayouts = []string{time.RFC3339, "2006-01-02T15:04Z07:00", "2006-01-02 15:04:05Z07:00"}
	localLayouts  = []string{"2006-01-02T15:04:05", "2006-01-02T15:04", "2006-01-02 15:04:05", "2006-01-02 15:04"}
)

// parseAt parses the time of a one-off schedule. It returns that time in whole seconds, and the unique name of the run.
func parseAt(text string, zone *time.Location, say func(message, suggestion string)) (moment time.Time, nominal string) {
	if len(text) > MaxExpression {
		say("the value is too long for a date and time", atExample)
		return time.Time{}, ""
	}
	for _, layout := range momentLayouts {
		if t, err := time.Parse(layout, text); err == nil {
			t = t.Truncate(time.Second).UTC()
			return t, t.Format(time.RFC3339)
		}
	}
	for _, layout := range localLayouts {
		if t, err := time.Parse(layout, text); err == nil {
			l := label(t.Unix())
			return time.Unix(momentOf(zone, l), 0).In(zone), nominalOf(l, zone)
		}
	}
	message := fmt.Sprintf("%q is not a date and time", text)
	suggestion := atExample
	if t, err := time.Parse(time.DateOnly, text); err == nil {
		message, suggestion = fmt.Sprintf("%q has no time of day", text), "write "+t.Format("2006-01-02")+"T18:00"
	} else if _, err := time.Parse("15:04", text); err == nil {
		message, suggestion = fmt.Sprintf("%q has no date", text), "write YYYY-MM-DDT"+text
	}
	say(message, suggestion)
	return time.Time{}, ""
}

const atExample = "write YYYY-MM-DDT18:00 (in timezone) or YYYY-MM-DDT18:00:00+01:00"

// nominalOf returns the unique name of a run at a local time. The name has no UTC offset, so it stays the same if the time zone's
// rules change.
func nominalOf(l label, zone *time.Location) string { return l.String() + "[" + zone.String() + "]" }

// Spec says when a job runs; see task.Schedule.
type Spec = task.Schedule

// Limits on the settings of a schedule, and on the number of runs that a Calendar returns.
const (
	MinEvery      = task.Second
	MaxEvery      = 366 * task.Day
	MinGrace      = OnTime
	MaxGrace      = 366 * task.Day
	MaxJitter     = task.Day
	MaxMissed     = 100  // the most missed runs that "missed: all" starts late
	MaxExpression = 512  // the longest value of "cron" or "at", in bytes
	MaxCount      = 1000 // the most runs that Decide counts as missed, or that Between returns
	MustFireIn    = 5    // years within which a cron expression must fire at least once
)

// Default returns a schedule with the default settings. The caller must still set Cron, Every, At or After.
func Default() Spec {
	return Spec{Timezone: "UTC", Overlap: task.OverlapSkip, Missed: task.MissedOnce}
}
