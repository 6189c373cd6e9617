package schedule

import (
	"cmp"
	"errors"
	"math/bits"
	"strings"
	"time"

	"lanjobs/task/text/lazy"
)

// days is what the two day fields of a dialect select together. For each weekday from Sunday on, it has a bit set of days of the month.
type days [7]uint64

// noEqualError says why no expression of ours has certain times, and what the user can do.
type noEqualError struct{ reason, advice string }

func (e *noEqualError) Error() string { return e.reason }

var (
	errLastDay     = &noEqualError{"L counts from the end of the month", "run on each day that it can be, such as 28-31, and let the script test the date"}
	errLastWeekday = &noEqualError{"L selects the last of a weekday in a month",
		"run on that weekday, written as a name, and let the script test the date (in Quartz, 1 is Sunday; in Spring, Monday)"}
	errNearestWorkday = &noEqualError{"W selects the nearest working day", "run on mon-fri and let the script test the date"}
	errMixedDays      = &noEqualError{"# is combined with days of the month", "write a schedule for each weekday"}
)

// days reads the day fields. Both must match. monthLength is the length that all months of the expression share, or 0.
func (d dialect) days(domField, weekdayField string, monthLength int) (days, error) {
	dom, domErr := d.daysOfMonth(domField, monthLength)
	selected, weekdayErr := d.daysOfWeek(weekdayField, monthLength)
	for weekday := range selected {
		selected[weekday] &= dom
	}
	return selected, cmp.Or(domErr, weekdayErr)
}

var (
	lastDay        = lazy.Regexp(`^l(?:-(\d\d?))?$`)
	nearestWorkday = lazy.Regexp(`^(l|l-\d\d?|\d\d?)w$`)
)

func (d dialect) daysOfMonth(list string, monthLength int) (set uint64, err error) {
	for item := range strings.SplitSeq(list, ",") {
		last := lastDay().FindStringSubmatch(item)
		switch {
		case nearestWorkday().MatchString(item):
			return 0, errNearestWorkday
		case last != nil && monthLength == 0:
			return 0, errLastDay
		case last != nil:
			before, _ := number(last[1])
			set |= 1 << max(monthLength-before, 0) & allDays
		default:
			values, err := d.values(&fields[2], item)
			if err != nil {
				return 0, err
			}
			set |= values
		}
	}
	return set, nil
}

func (d dialect) daysOfWeek(list string, monthLength int) (selected days, err error) {
	if d == quartz && strings.Contains(list, ",") && strings.ContainsAny(list, "#l") {
		return days{}, quartzWeek.invalid(list)
	}
	if d == quartz && list == "l" {
		list = "sat"
	}
	for item := range strings.SplitSeq(list, ",") {
		day, weekText, hasWeek := strings.Cut(item, "#")
		day, isLast := strings.CutSuffix(day, "l")
		week, _ := number(weekText)
		weekdays, ok := d.weekdays(day)
		needsOneDay := hasWeek || isLast
		isWeekOfMonth := week >= 1 && week <= lastWeek
		isBadWeek := hasWeek && (isLast || !isWeekOfMonth)
		isBadDay := needsOneDay && strings.ContainsAny(day, "*-/")
		dom := allDays
		switch {
		case !ok || isBadWeek || isBadDay:
			return days{}, quartzWeek.invalid(item)
		case hasWeek:
			dom = daysInWeek(week)
		case isLast && monthLength == 0:
			return days{}, errLastWeekday
		case isLast:
			dom = span(monthLength-6, monthLength, 1)
		}
		for _, weekday := range members(weekdays) {
			selected[weekday] |= dom
		}
	}
	return selected, nil
}

// sharedLength returns the number of days that each month of a set has in every year, or 0 if there is none.
func sharedLength(months uint64) (length int) {
	for _, month := range members(months) {
		_, _, last := date(firstDay(2001, time.Month(month+1)) - 1)
		if month == int(time.February) || length != 0 && length != last {
			return 0
		}
		length = last
	}
	return length
}

// members returns the values of a bit set in ascending order.
func members(set uint64) (values []int) {
	for ; set != 0; set &= set - 1 {
		values = append(values, bits.TrailingZeros64(set))
	}
	return values
}

// fields returns our two day fields for these days, with weekdays as names. It imitates the day fields that were written.
func (selected days) fields(writtenDOM, writtenWeekday string) (domField, weekdayField string, err error) {
	var dom, weekdays uint64
	var byWeek weeks
	sameDays, wholeWeeks := true, true
	for weekday, set := range selected {
		if set == 0 {
			continue
		}
		byWeek[weekday] = weeksOfDays(set)
		sameDays = sameDays && (dom == 0 || dom == set)
		wholeWeeks = wholeWeeks && byWeek[weekday] != 0
		dom = set
		weekdays |= 1 << weekday
	}
	switch {
	case weekdays == 0:
		return "", "", errors.New("no day matches it")
	case wholeWeeks && (!sameDays || strings.Contains(writtenWeekday, "#")):
		return "*", withDayNames(byWeek.String()), nil
	case !sameDays:
		return "", "", errMixedDays
	}
	weekdayField = withDayNames(fields[4].format(weekdays, false))
	if dom != allDays && weekdays != allWeekdays {
		weekdayField = bothDays + weekdayField
	}
	return fields[2].formatLike(writtenDOM, dom), weekdayField, nil
}

var weekdayNumber = lazy.Regexp(`#?\d`)

// withDayNames replaces the numbers of weekdays in a canonical weekday field by names, which mean the same to every scheduler.
func withDayNames(text string) string {
	return weekdayNumber().ReplaceAllStringFunc(text, func(found string) string {
		if weekday, isWeekday := number(found); isWeekday {
			return fields[4].names[weekday]
		}
		return found
	})
}
