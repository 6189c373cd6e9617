package schedule

import (
	"fmt"
	"strings"

	"lanjobs/task/text/wording"
)

// weeks limits weekdays to certain weeks of the month, as in sun#1,sun#3. For each weekday it has a bit set of the weeks 1 to 5. The zero
// value limits nothing.
type weeks [7]uint64

const lastWeek = 5

func (w weeks) isZero() bool { return w == weeks{} }

// allows reports whether a weekday counts on a day of the month.
func (w weeks) allows(weekday, dom int) bool {
	week := (dom + 6) / 7
	return w.isZero() || w[weekday]>>week&1 != 0
}

// parseWeeks parses a weekday field that has a #. It also returns the field without the weeks.
func parseWeeks(text string, say func(message, suggestion string)) (w weeks, weekdays string, ok bool) {
	const example = "as in mon#1 for the first Monday, or sun#1,sun#3"
	var days []string
	for item := range strings.SplitSeq(text, ",") {
		day, weekText, hasWeek := strings.Cut(item, "#")
		week, isNumber := number(weekText)
		switch {
		case !hasWeek || strings.ContainsAny(day, "-/*"):
			say(fmt.Sprintf("weekday %q: only one weekday is allowed before #, and each item of a list needs its own #", text), example)
			return weeks{}, "", false
		case !isNumber || week < 1 || week > lastWeek:
			say(fmt.Sprintf("weekday %q: there is no week %q in a month", text, weekText), example+"; 1 to 5")
			return weeks{}, "", false
		}
		weekday, isDay := fields[4].value(day, day, say)
		if !isDay {
			return weeks{}, "", false
		}
		w[weekday%7] |= 1 << week
		days = append(days, day)
	}
	return w, strings.Join(days, ","), true
}

// daysInWeek returns the days of the month that belong to one of the weeks 1 to 5.
func daysInWeek(week int) uint64 { return span(7*week-6, min(7*week, 31), 1) }

// weeksOfDays returns the weeks that a set of days of the month consists of, or 0 if it has only a part of some week.
func weeksOfDays(dom uint64) (set uint64) {
	for week := 1; week <= lastWeek; week++ {
		days := daysInWeek(week)
		if dom&days == days {
			set |= 1 << week
			dom &^= days
		}
	}
	if dom != 0 {
		return 0
	}
	return set
}

// String returns the weekday field.
func (w weeks) String() string {
	var items []string
	for weekday, set := range w {
		for week := 1; week <= lastWeek; week++ {
			if set>>week&1 != 0 {
				items = append(items, fmt.Sprintf("%d#%d", weekday, week))
			}
		}
	}
	return strings.Join(items, ",")
}

var ordinals = []string{"", "first", "second", "third", "fourth", "fifth"}

// inWords returns for example "the first and third Sunday".
func (w weeks) inWords() string {
	var days []string
	for weekday, set := range w {
		if set != 0 {
			days = append(days, "the "+wording.AndList(pick(ordinals, set))+" "+dayNames[weekday])
		}
	}
	return wording.AndList(days)
}
