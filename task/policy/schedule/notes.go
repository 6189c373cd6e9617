package schedule

import (
	"fmt"
	"math/bits"
	"strings"
	"time"

	"lanjobs/task/text/duration"
)

// Notes returns warnings about a valid schedule that probably does not do what its author expects. here is the author's time zone if the
// job file sets none, and nil otherwise.
func Notes(spec *Spec, here *time.Location, now time.Time) []string {
	c := compile(spec)
	if len(c.diags) > 0 {
		return nil
	}
	var out []string
	if note := c.zoneNote(spec, here, now); note != "" {
		out = append(out, note)
	}
	if c.kind == kindCron && c.cron.onEitherDay() {
		out = append(out, c.cron.eitherNote())
	}
	if c.kind == kindCron {
		out = append(out, c.cron.fullRangeNotes(spec.Cron)...)
	}
	out = append(out, StepNotes(spec)...)
	if _, err := duration.Parse(spec.After); err == nil {
		out = append(out, "after takes the name of a job, so this waits for a job named "+spec.After+". To run later, write a time: at: YYYY-MM-DDT18:00")
	}
	return out
}

// zoneNote warns that times are in UTC if the author probably meant local time.
func (c *compiled) zoneNote(spec *Spec, here *time.Location, now time.Time) string {
	utc, local := c.nextClocks(spec, here, now)
	if utc == local {
		return ""
	}
	return fmt.Sprintf("no timezone is set, so %s means UTC (%s here). For local time: timezone: %s", utc, local, here)
}

// NextClocks returns the time of day of a schedule's next run, in its own time zone and in another. The two are equal if the zone makes no
// difference, and if here is nil.
func NextClocks(spec *Spec, here *time.Location, now time.Time) (own, local string) {
	c := compile(spec)
	return c.nextClocks(spec, here, now)
}

func (c *compiled) nextClocks(spec *Spec, here *time.Location, now time.Time) (own, local string) {
	runsEveryHour := c.kind == kindCron && c.cron.hour == allHours
	if here == nil || c.kind == kindEvery || runsEveryHour {
		return "", ""
	}
	calendar, err := Compile(*spec, "", now)
	if err != nil {
		return "", ""
	}
	next, ok := calendar.Next(now)
	if !ok {
		return "", ""
	}
	return next.Planned.In(c.zone).Format("15:04"), next.Planned.In(here).Format("15:04")
}

// StepNotes warns of a step such as */45 that looks like an interval, but does not divide its hour or day. The schedule must be valid.
func StepNotes(spec *Spec) []string {
	c := parseCron(spec.Cron, ignoreError)
	parts := strings.Fields(spec.Cron)
	runsDaily := c.dom == allDays && c.month == allMonths && c.weekday == allWeekdays && c.weeks.isZero()
	if len(parts) != len(fields) || !runsDaily {
		return nil
	}
	f, written, period := &fields[0], parts[0], "hour"
	if !c.everyHour() {
		if bits.OnesCount64(c.minute) > 1 {
			return nil
		}
		f, written, period = &fields[1], parts[1], "day"
	}
	stepText, hasStep := strings.CutPrefix(written, "*/")
	step, isNumber := number(stepText)
	if !hasStep || !isNumber || step == 0 {
		return nil
	}
	lastGap := (f.high + 1) % step
	if lastGap == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s starts again each %s, so one gap between its runs is only %d%s. Do you want an even interval? %s",
		written, period, lastGap, f.unit, f.intervalAdvice(step))}
}

// eitherNote warns that a schedule with a day of the month and a weekday runs on days that match either, and says how to write the n-th
// weekday of a month.
func (c *cron) eitherNote() string {
	note := "this runs " + c.daysInWords() + ", not only on days that match both."
	if set := weeksOfDays(c.dom); set != 0 && bits.OnesCount64(c.weekday) == 1 {
		only := *c
		only.dom = allDays
		only.weeks[bits.TrailingZeros64(c.weekday)] = set
		note += fmt.Sprintf(" For %s only: cron: %q", only.weeks.inWords(), only.String())
	}
	return note
}

// fullRangeNotes warns if one of the two day fields lists all its values, as in "0 0 1-31 * 1". lanjobs reads such a field like *, but a
// crontab runs the line daily. The meaning cannot change, because leaders of all versions must agree on the runs of a schedule.
func (c *cron) fullRangeNotes(text string) []string {
	parts := strings.Fields(text)
	if len(parts) != len(fields) || !c.weeks.isZero() || c.both || (c.dom == allDays) == (c.weekday == allWeekdays) {
		return nil
	}
	full := parts[2]
	if c.weekday == allWeekdays {
		full = parts[4]
	}
	if strings.HasPrefix(full, "*") {
		return nil
	}
	daily := *c
	daily.dom, daily.weekday = allDays, allWeekdays
	return []string{fmt.Sprintf("%s is read like *, so this runs only %s. A crontab would run it daily. For that: cron: %q", full, c.daysInWords(), daily.String())}
}
