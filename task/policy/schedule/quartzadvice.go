package schedule

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task/text/wording"
)

// This file words the error for an expression that quartz.go has translated.

// HasEqualTranslation reports whether the error for a cron expression of Quartz or Spring proposes one with the same times.
func HasEqualTranslation(text string) bool {
	parts, isForeign := foreignFields(text)
	if !isForeign || len(text) > MaxExpression {
		return false
	}
	written, err := splitForeign(parts)
	if err != nil {
		return false
	}
	found, err := written.translate()
	return err == nil && !found[0].needsSeconds() && !written.needsYears()
}

func (t translation) needsSeconds() bool { return t.seconds != 1<<0 }

func (c *foreignCron) needsYears() bool { return !slices.Contains(everyYear, c.year) }

// advice returns the error for an expression that has translations.
func (c *foreignCron) advice(found []translation) (message, suggestion string) {
	var losses, changes []string
	first := found[0]
	if first.needsSeconds() {
		losses = append(losses, "seconds")
		changes = append(changes, "only at the start of a minute")
	}
	if c.needsYears() {
		losses = append(losses, "years")
		changes = append(changes, "in every year")
	}
	if len(losses) == 0 {
		return c.equalAdvice(found)
	}
	message = noEqual + "lanjobs has no " + strings.Join(losses, " or ")
	if interval := intervalOf(first.seconds); interval > 0 && first.expression == "* * * * *" {
		return message, fmt.Sprintf("use the interval %ds, which counts from the start of the schedule; a job file has it as  every: %[1]ds", interval)
	}
	return message, "to run " + wording.AndList(changes) + " instead: " + c.proposal(found)
}

// equalAdvice returns the error for an expression whose translations all have the same times. An expression without seconds may be one that
// has lost another field, and its hour would then become a day of the month. So the error says how it was read.
func (c *foreignCron) equalAdvice(found []translation) (message, suggestion string) {
	suggestion = c.proposal(found)
	if c.lacksSeconds {
		return fmt.Sprintf("%s; read without seconds, this expression has minute %s, hour %s and day of month %s", noAnyDay, c.minute, c.hour, c.dom),
			"if no field is missing, " + suggestion
	}
	var names []string
	for _, t := range found {
		names = append(names, t.dialect.String())
	}
	return "this is an expression of " + wording.OrList(names) + "; lanjobs has five fields, without seconds, year or ?", suggestion
}

// proposal says what to write. It has several expressions only if the dialects differ.
func (c *foreignCron) proposal(found []translation) string {
	var expressions []string
	readers := map[string][]dialect{}
	for _, t := range found {
		if readers[t.expression] == nil {
			expressions = append(expressions, t.expression)
		}
		readers[t.expression] = append(readers[t.expression], t.dialect)
	}
	var choices []string
	for _, expression := range expressions {
		dialects := readers[expression]
		names, dayOne := schedulersOf(dialects), sharedDayOne(dialects)
		explainsNumbers := dayOne != "" && strings.ContainsAny(c.weekday, "01234567")
		choice := fmt.Sprintf("write %q", expression)
		switch {
		case len(expressions) > 1 && explainsNumbers:
			choice += fmt.Sprintf(" if it is from %s, where 1 is %s", wording.OrList(names), dayOne)
		case len(expressions) > 1:
			choice += " if it is from " + wording.OrList(names)
		case explainsNumbers:
			choice += fmt.Sprintf(" (in %s, 1 is %s)", wording.AndList(names), dayOne)
		}
		choices = append(choices, choice)
	}
	return strings.Join(choices, "; ")
}

// schedulersOf returns the names of the schedulers that read these dialects.
func schedulersOf(dialects []dialect) (names []string) {
	for _, d := range dialects {
		names = append(names, d.String())
		if d == quartz {
			names = append(names, "XXL-JOB")
		}
	}
	return names
}

// sharedDayOne returns the weekday that has the number 1 in all these dialects, or "" if they differ.
func sharedDayOne(dialects []dialect) string {
	dayOne := dialects[0].dayOne()
	if slices.ContainsFunc(dialects, func(d dialect) bool { return d.dayOne() != dayOne }) {
		return ""
	}
	return dayOne
}

// intervalOf returns the distance between the seconds of a set, or 0 if it varies or there is only one second.
func intervalOf(seconds uint64) int {
	values := members(seconds)
	interval := 60 / len(values)
	if len(values) == 1 || 60%len(values) != 0 || seconds != span(values[0], 59, interval) {
		return 0
	}
	return interval
}
