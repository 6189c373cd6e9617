package schedule

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"lanjobs/task/text/lazy"
)

// FromCrontab returns the cron expression that fires when a crontab line with these time fields does. The two differ in a few rare forms.
// The caller must still Check the result.
func FromCrontab(when string) (string, error) {
	written := strings.Fields(when)
	if len(written) != len(fields) {
		return when, nil
	}
	parts, isFull, err := rewriteItems(written, (*field).fromCrontab)
	if err != nil {
		return "", err
	}
	// Cron wants both day fields to match if one of them begins with *, and otherwise either. lanjobs looks at their values instead.
	const dom, weekday = 2, 4
	wantsBoth := strings.HasPrefix(written[dom], "*") || strings.HasPrefix(written[weekday], "*")
	hasFullField := isFull[dom] || isFull[weekday]
	switch {
	case wantsBoth && !hasFullField:
		parts[weekday] = bothDays + parts[weekday]
	case !wantsBoth && hasFullField:
		parts[dom], parts[weekday] = "*", "*"
	}
	return strings.Join(parts, " "), nil
}

// rewriteItems returns five fields with each item of their lists rewritten, and which of them have all their values.
func rewriteItems(written []string, rewrite func(f *field, item string) (string, error)) (parts []string, isFull [len(fields)]bool, err error) {
	for i := range fields {
		items := strings.Split(written[i], ",")
		for k, item := range items {
			items[k], err = rewrite(&fields[i], item)
			if err != nil {
				return nil, isFull, fmt.Errorf("%s %q: %w", fields[i].name, item, err)
			}
		}
		text := strings.Join(items, ",")
		set, _ := fields[i].parse(text, ignoreError)
		parts = append(parts, text)
		isFull[i] = set == fields[i].all()
	}
	return parts, isFull, nil
}

var paddedNumber = lazy.Regexp(`\b0+(\d\d)\b`)

// fromCrontab rewrites an item of a list that cron accepts and lanjobs does not. It refuses an item that crons read in different ways.
func (f *field) fromCrontab(item string) (string, error) {
	switch {
	case strings.ContainsAny(item, "#+"):
		return "", errors.New("cron does not know the characters # and +; remove them, and change the schedule afterwards")
	case strings.Contains(item, "~"):
		return "", errors.New("lanjobs does not pick a random value; write a number")
	}
	item = paddedNumber().ReplaceAllString(item, "$1")
	body, stepText, _ := strings.Cut(item, "/")
	low, high, isRange := f.bounds(body)
	step, _ := number(stepText)
	switch {
	case !isRange:
		return item, nil
	case high < low:
		return "", fmt.Errorf("the range ends before it starts, so Debian's cron never matches it; write %s", f.format(f.around(low, high), false))
	case step > high-low:
		return strconv.Itoa(low), nil
	}
	return item, nil
}

// around returns the values of a range that passes the end of the field, such as the hours 22-2.
func (f *field) around(low, high int) uint64 { return span(low, f.high, 1) | span(f.low, high, 1) }

// bounds returns the ends of a range or of *, as they are written.
func (f *field) bounds(text string) (low, high int, ok bool) {
	if text == "*" {
		return f.low, f.high, true
	}
	first, last, _ := strings.Cut(text, "-")
	low, hasLow := f.value(first, text, ignoreError)
	high, hasHigh := f.value(last, text, ignoreError)
	return low, high, hasLow && hasHigh
}
