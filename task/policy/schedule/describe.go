package schedule

import (
	"fmt"
	"math/bits"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/wording"
)

// Describe says in words when a schedule fires, for example "every Monday at 06:00 Europe/Berlin". For an invalid Spec it returns the text
// of the fields.
func Describe(spec Spec) string {
	c := compile(&spec)
	var words string
	switch {
	case len(c.diags) > 0:
		return strings.TrimSpace("not valid: " + spec.Cron + " " + spec.At + " " + spec.After)
	case c.kind == kindEvery:
		words = "every " + one(inWords(spec.Every))
	case c.kind == kindAfter:
		words = "after each success of " + spec.After
	case c.kind == kindAt:
		words = "once at " + c.at.In(c.zone).Format("2006-01-02 15:04:05 ") + zoneInWords(c.zone)
	default:
		words = c.cron.inWords(zoneInWords(c.zone))
	}
	if spec.Jitter > 0 {
		words += ", up to " + inWords(spec.Jitter) + " later"
	}
	if spec.Paused {
		words += " (paused)"
	}
	return words
}

// zoneInWords returns the name of a zone. For Etc/GMT+5 and the like it adds the offset, because their sign is the reverse of the usual
// one.
func zoneInWords(zone *time.Location) string {
	name := zone.String()
	if rest, ok := strings.CutPrefix(name, "Etc/GMT"); ok && len(rest) > 1 && rest != "-0" && rest != "+0" {
		sign := "-"
		if rest[0] == '-' {
			sign = "+"
		}
		name += " (UTC" + sign + rest[1:] + ")"
	}
	return name
}

var (
	monthNames = []string{"", "January", "February", "March", "April", "May", "June", "July", "August", "September", "October", "November", "December"}
	dayNames   = []string{"Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"}
)

const everyDay = "every day"

func (c *cron) inWords(zone string) string {
	days := c.daysInWords()
	if often, all := c.oftenInWords(); often != "" {
		switch {
		case all && days == everyDay:
			if c.everyHour() {
				return often // the time zone makes no difference
			}
			return often + " " + zone
		case days == everyDay:
			return days + ", " + often + " " + zone
		}
		return often + " " + days + ", " + zone
	}
	return days + " at " + c.timesInWords() + " " + zone
}

// oftenInWords describes a schedule's interval, such as "every 15 minutes". It returns "" for fixed times of day. The result all reports
// whether the schedule runs around the clock.
func (c *cron) oftenInWords() (words string, all bool) {
	step := stride(c.minute, 60)
	hours := stride(c.hour, 24)
	switch {
	case hours == 1 && step > 0 && step < 60:
		return "every " + one(fmt.Sprintf("%d minutes", step)), true
	case hours == 1 && step == 60:
		return "every hour", true
	case hours == 1:
		return "every hour at minute " + numbers(c.minute), true
	case hours > 1 && hours < 24 && step == 60:
		return fmt.Sprintf("every %d hours", hours), true
	case step > 0 && step < 30:
		words = "every " + one(fmt.Sprintf("%d minutes", step))
		low, high := bits.TrailingZeros64(c.hour), bits.Len64(c.hour)-1
		if c.hour == span(low, high, 1) {
			return words + fmt.Sprintf(" from %02d:00 to %02d:%02d", low, high, bits.Len64(c.minute)-1), false
		}
		return words + " in hour " + numbers(c.hour), false
	}
	return "", false
}

// stride returns the interval between the values of a bit set, if they start at 0 and divide size evenly. Otherwise it returns 0.
// For example, with size 60 it returns 15 for {0, 15, 30, 45}, and 60 for {0}.
func stride(set uint64, size int) int {
	if set == 1 {
		return size
	}
	n := bits.TrailingZeros64(set &^ 1)
	if n < size && size%n == 0 && set == span(0, size-1, n) {
		return n
	}
	return 0
}

func (c *cron) timesInWords() string {
	if bits.OnesCount64(c.minute)*bits.OnesCount64(c.hour) > 8 {
		return "minute " + numbers(c.minute) + " of hour " + numbers(c.hour)
	}
	var out []string
	for h := range 24 {
		for m := range 60 {
			if c.hour>>h&1 != 0 && c.minute>>m&1 != 0 {
				out = append(out, fmt.Sprintf("%02d:%02d", h, m))
			}
		}
	}
	return wording.AndList(out)
}

func (c *cron) daysInWords() string {
	var ways []string
	months := wording.AndList(pick(monthNames, c.month))
	if c.dom != allDays {
		of := "every month"
		if c.month != allMonths {
			of = months
		}
		ways = append(ways, "on day "+numbers(c.dom)+" of "+of)
	}
	if c.weekday != allWeekdays {
		week := "every " + wording.AndList(pick(dayNames, c.weekday))
		switch {
		case !c.weeks.isZero():
			week = "on " + c.weeks.inWords() + " of the month"
		case c.weekday == span(1, 5, 1):
			week = "every Monday to Friday"
		}
		if c.month != allMonths {
			week += " in " + months
		}
		ways = append(ways, week)
	}
	switch {
	case len(ways) == 2 && c.both:
		return ways[0] + " if that is a " + strings.Join(pick(dayNames, c.weekday), " or ")
	case len(ways) > 0:
		return strings.Join(ways, " and ")
	case c.month != allMonths:
		return "every day in " + months
	}
	return everyDay
}

func pick(names []string, set uint64) []string {
	var out []string
	for i, name := range names {
		if set>>i&1 != 0 {
			out = append(out, name)
		}
	}
	return out
}

func numbers(set uint64) string {
	f := field{high: 63}
	return wording.AndList(strings.Split(f.format(set, false), ","))
}

// one turns "1 minutes" into "minute".
func one(words string) string {
	if unit, ok := strings.CutPrefix(words, "1 "); ok {
		return strings.TrimSuffix(unit, "s")
	}
	return words
}

func inWords(m task.Millis) string {
	for _, u := range []struct {
		size task.Millis
		name string
	}{{task.Day, "day"}, {task.Hour, "hour"}, {task.Minute, "minute"}, {task.Second, "second"}} {
		if n := m / u.size; n > 0 && m%u.size == 0 {
			return wording.Count(int(n), u.name)
		}
	}
	return duration.Format(m)
}
