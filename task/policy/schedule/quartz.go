package schedule

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"lanjobs/task/text/lazy"
)

// This file proposes our expression for one of Quartz, PowerJob or Spring. Such an expression is never accepted, because they read the
// same numbers as different weekdays, and the text does not always tell which of them it was written for.

// anyDay is what Quartz wants in one of its day fields. Spring reads it as *.
const anyDay = "?"

const noAnyDay = "the character ? is not supported"

// separateAnyDay restores the space that web pages often lose beside a ?.
var separateAnyDay = strings.NewReplacer("*?", "* ?", "?*", "? *")

// foreignCron holds the fields of an expression of Quartz or Spring, in lower case.
type foreignCron struct {
	second, minute, hour, dom, month, weekday, year string
	dialects                                        []dialect // those that have such fields, the most likely first
	lacksSeconds                                    bool
}

// foreignFields splits an expression, and reports whether it has seconds, a year or a ?.
func foreignFields(text string) (parts []string, isForeign bool) {
	text = strings.ReplaceAll(strings.ToLower(text), "\uff1f", anyDay) // a Chinese keyboard types a full-width question mark
	parts = strings.Fields(separateAnyDay.Replace(text))
	hasExtraFields := len(parts) == 6 || len(parts) == 7
	return parts, hasExtraFields || strings.Contains(text, anyDay)
}

// explainQuartz reports an expression that has seconds, a year or a ?, and returns whether it has.
func explainQuartz(text string, say func(message, suggestion string)) bool {
	parts, isForeign := foreignFields(text)
	if !isForeign {
		return false
	}
	fault := noAnyDay
	if len(parts) != len(fields) {
		fault, _ = countFields(parts)
	}
	written, err := splitForeign(parts)
	if err != nil {
		say(fault+"; "+err.Error(), "copy the whole expression, with its seconds and its weekday")
		return true
	}
	found, err := written.translate()
	unequal, isUnequal := errors.AsType[*noEqualError](err)
	switch {
	case isUnequal:
		say(noEqual+unequal.reason, unequal.advice)
	case err != nil:
		say(fault+"; read as in Quartz or Spring, "+err.Error(), "correct that, or write five fields without seconds, year, user or command")
	default:
		say(written.advice(found))
	}
	return true
}

const noEqual = "no cron expression of lanjobs has the same times as this one of Quartz or Spring, because "

var (
	everyYear = []string{"*", "*/1", anyDay}
	someYears = lazy.Regexp(`^\d{4}([-,/]\d+)*$`)
)

// splitForeign names the fields of an expression. The place of the ? tells whether it begins with seconds.
func splitForeign(parts []string) (foreignCron, error) {
	count := len(parts)
	if count < 5 || count > 7 {
		return foreignCron{}, errors.New("the ? belongs to Quartz or Spring, which have 6 or 7")
	}
	lacksSeconds := count < 7 && (parts[2] == anyDay || parts[4] == anyDay) // AWS writes none, and ends with the year
	endsWithYear := count == 6 && parts[3] != anyDay && someYears().MatchString(parts[5])
	if count == 5 && !lacksSeconds {
		return foreignCron{}, errors.New("it is not in a day field, so a field seems to be missing")
	}
	if lacksSeconds || endsWithYear {
		parts = slices.Concat([]string{"0"}, parts)
	}
	hasYear := len(parts) == 7
	c := foreignCron{second: parts[0], minute: parts[1], hour: parts[2], dom: parts[3], month: parts[4], weekday: parts[5], year: "*",
		lacksSeconds: lacksSeconds}
	if hasYear {
		c.year = parts[6]
	}
	hasOneAnyDay := (c.dom == anyDay) != (c.weekday == anyDay)
	switch {
	case hasOneAnyDay && hasYear:
		c.dialects = []dialect{quartz, powerJob}
	case hasOneAnyDay:
		c.dialects = []dialect{quartz, powerJob, spring}
	case count == 7:
		c.dialects = []dialect{powerJob}
	case hasYear: // ordinary cron with a year, which counts weekdays as Spring does
		c.dialects = []dialect{spring}
	default:
		c.dialects = []dialect{spring, powerJob}
	}
	if c.dom == anyDay {
		c.dom = "*"
	}
	if c.weekday == anyDay {
		c.weekday = "*"
	}
	return c, nil
}

// translation is our expression for the minutes at which a dialect runs an expression, in any year.
type translation struct {
	dialect    dialect
	expression string
	seconds    uint64
}

// translate returns a translation for each dialect that accepts the expression. If there is none, it returns the reason.
func (c *foreignCron) translate() (found []translation, failure error) {
	for _, d := range c.dialects {
		t, err := c.translateFrom(d)
		_, isUnequal := errors.AsType[*noEqualError](err)
		switch {
		case err == nil:
			found = append(found, t)
		case failure == nil || isUnequal:
			failure = err
		}
	}
	if len(found) > 0 {
		return found, nil
	}
	return nil, failure
}

func (c *foreignCron) translateFrom(d dialect) (translation, error) {
	seconds, secondErr := d.values(&secondField, c.second)
	minutes, minuteErr := d.values(&fields[0], c.minute)
	hours, hourErr := d.values(&fields[1], c.hour)
	months, monthErr := d.values(&fields[3], c.month)
	selected, dayErr := d.days(c.dom, c.weekday, sharedLength(months))
	if err := cmp.Or(secondErr, minuteErr, hourErr, monthErr, dayErr); err != nil {
		return translation{}, err
	}
	if !slices.Contains(everyYear, c.year) && !someYears().MatchString(c.year) {
		return translation{}, fmt.Errorf("year %q is not valid", c.year)
	}
	dom, weekday, err := selected.fields(c.dom, c.weekday)
	if err != nil {
		return translation{}, err
	}
	parts := []string{fields[0].formatLike(c.minute, minutes), fields[1].formatLike(c.hour, hours), dom, fields[3].formatLike(c.month, months), weekday}
	return translation{dialect: d, expression: strings.Join(parts, " "), seconds: seconds}, nil
}

// formatLike converts a bit set of values back into the text of a cron field, with a step if the field was written with one. For minutes,
// */n and a list differ when the clocks go back.
func (f *field) formatLike(written string, set uint64) string {
	values := members(set)
	if !strings.Contains(written, "/") || len(values) < 2 || values[1]-values[0] == 1 {
		return f.format(set, false)
	}
	first := values[0]
	last := values[len(values)-1]
	step := values[1] - values[0]
	switch set {
	case span(0, f.high, step):
		return fmt.Sprintf("*/%d", step)
	case span(first, f.high, step):
		return fmt.Sprintf("%d-%d/%d", first, f.high, step)
	case span(first, last, step):
		return fmt.Sprintf("%d-%d/%d", first, last, step)
	}
	return f.format(set, false)
}
