package schedule

import (
	"fmt"
	"strings"
)

// FromBusyBox returns the cron expression that fires when the crond of BusyBox runs a line with these time fields. That crond counts the
// days of a month from 0, lets a range pass the end of its field, and never wants both day fields to match.
func FromBusyBox(when string) (string, error) {
	written := strings.Fields(when)
	if len(written) != len(fields) {
		return when, nil
	}
	parts, isFull, err := rewriteItems(written, (*field).fromBusyBox)
	if err != nil {
		return "", err
	}
	const dom, weekday = 2, 4
	lacksDayZero := !strings.HasPrefix(written[dom], "*") // so 1-31 counts as a restriction, which each day meets
	if isFull[dom] && lacksDayZero && !isFull[weekday] {
		parts[dom], parts[weekday] = "*", "*"
	}
	return strings.Join(parts, " "), nil
}

// fromBusyBox rewrites an item of a list that BusyBox reads in its own way.
func (f *field) fromBusyBox(item string) (string, error) {
	body, stepText, hasStep := strings.Cut(item, "/")
	low, high, isRange := f.bounds(body)
	step, _ := number(stepText)
	if !hasStep {
		step = 1
	}
	lowest := f.low
	if f == &fields[2] {
		lowest = 0
	}
	switch {
	case !isRange || step == 0:
	case body == "*" && lowest < f.low && step > f.high:
		return "", fmt.Errorf("BusyBox's crond never matches it; write %d", f.low)
	case body == "*" && lowest < f.low && step > 1:
		item = fmt.Sprintf("%d-%d/%d", step, f.high, step)
	case high < low:
		size := f.high - lowest + 1
		var set uint64
		for value := low; value <= high+size; value += step {
			set |= 1 << (lowest + (value-lowest)%size)
		}
		return f.format(set, false), nil
	}
	return f.fromCrontab(item)
}
