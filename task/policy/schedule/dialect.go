package schedule

import (
	"fmt"
	"slices"
	"strings"
)

// dialect is how another scheduler reads the items of a cron field. The rules are those of CronExpression in Quartz and in Spring 5.3 or later,
// and of the library cron-utils as PowerJob configures it.
type dialect uint8

const (
	quartz dialect = iota // also XXL-JOB and AWS
	spring
	powerJob // counts weekdays as Quartz does, but needs no ?
)

func (d dialect) String() string {
	return [...]string{quartz: "Quartz", spring: "Spring", powerJob: "PowerJob"}[d]
}

// dayOne is the weekday that has the number 1.
func (d dialect) dayOne() string {
	if d == spring {
		return "Monday"
	}
	return "Sunday"
}

var (
	secondField = field{name: "second", high: 59}
	quartzWeek  = field{name: "weekday", low: 1, high: 7, names: []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}}
	springWeek  = field{name: "weekday", low: 1, high: 7, names: []string{"mon", "tue", "wed", "thu", "fri", "sat", "sun"}}
)

func (f *field) invalid(item string) error { return fmt.Errorf("%s %q is not valid", f.name, item) }

// values returns the values of a list as a bit set. The list is in lower case.
func (d dialect) values(f *field, list string) (set uint64, err error) {
	for item := range strings.SplitSeq(list, ",") {
		values, ok := d.item(f, item)
		if !ok {
			return 0, f.invalid(item)
		}
		set |= values
	}
	return set, nil
}

// item returns the values of a value, a range or *, each with or without a step.
func (d dialect) item(f *field, item string) (set uint64, ok bool) {
	body, stepText, hasStep := strings.Cut(item, "/")
	if d == quartz && body == "" && hasStep {
		body = "*"
	}
	low, high, ok := d.bounds(f, body, hasStep)
	step := 1
	if ok && hasStep {
		step, ok = number(stepText)
	}
	needsQuartz := step == 0 || high < low
	startsWithName := slices.ContainsFunc(f.names, func(name string) bool { return strings.HasPrefix(body, name) })
	switch {
	case !ok || needsQuartz && d != quartz:
		return 0, false
	case d == quartz && startsWithName:
		low, high, _ = d.bounds(f, body, false) // Quartz ignores a step after a name
		step = 1
	case step == 0 && body == "*":
		step = 1
	case step == 0:
		return 1 << low, true
	}
	size := f.high - f.low + 1
	if high < low {
		high += size // the range passes the end of the field, as the hours 22-2 do
	}
	for value := low; value <= high; value += step {
		if value > f.high {
			set |= 1 << (value - size)
		} else {
			set |= 1 << value
		}
	}
	return set, true
}

// bounds returns the first and last value of an item without its step. A step after a single value runs to the end of the field.
func (d dialect) bounds(f *field, body string, hasStep bool) (low, high int, ok bool) {
	if body == "*" {
		return f.low, f.high, true
	}
	first, last, isRange := strings.Cut(body, "-")
	low, ok = d.value(f, first)
	switch {
	case !ok:
		return 0, 0, false
	case !isRange && hasStep:
		return low, f.high, true
	case !isRange:
		return low, low, true
	case f == &springWeek && low == 7:
		low = 0 // a range that starts on Sunday
	}
	high, ok = d.value(f, last)
	return low, high, ok
}

func (d dialect) value(f *field, text string) (int, bool) {
	if i := slices.Index(f.names, text); i >= 0 {
		return f.low + i, true
	}
	n, isNumber := number(text)
	isSundayZero := f == &springWeek && n == 0
	isInRange := n >= f.low && n <= f.high
	return n, isNumber && (isInRange || isSundayZero)
}

// weekdays returns the set of weekdays that a value, a range or * names in a dialect. Its result has our numbers, with Sunday as 0.
func (d dialect) weekdays(item string) (set uint64, ok bool) {
	if d != spring {
		set, ok = d.item(&quartzWeek, item)
		return set >> 1, ok
	}
	set, ok = d.item(&springWeek, item)
	return set&allWeekdays | set>>7, ok
}
