package screen

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// OrDash formats a duration in seconds, or returns "-" for nil.
func OrDash(format func(float64) string, seconds *float64) string {
	if seconds == nil {
		return "-"
	}
	return format(*seconds)
}

// ShortStamp formats a time to the minute, with the day if it is not today.
func ShortStamp(t, now time.Time) string {
	t, now = t.Local(), now.Local()
	if t.Format(time.DateOnly) == now.Format(time.DateOnly) {
		return t.Format("15:04")
	}
	return t.Format("2 Jan 15:04")
}

// Stamp formats a time to the second, with the date if it is not today. It returns "-" for nil.
func (s *Screen) Stamp(t *time.Time) string {
	if t == nil {
		return "-"
	}
	return strings.TrimPrefix(t.Local().Format(time.DateTime), s.Clock.Wall().Local().Format(time.DateOnly+" "))
}

func LabelText(labels []task.KV) string {
	return strings.Join(task.Map(labels, func(l task.KV) string { return l.Name + "=" + l.Value }), " ")
}

// QuoteAll quotes words and joins them with "and".
func QuoteAll(words []string) string { return strings.Join(task.Map(words, strconv.Quote), " and ") }

// OrNone joins names with commas. It returns "none" if there are no names.
func OrNone(names []string) string { return cmp.Or(strings.Join(names, ", "), "none") }

// Optional formats an optional part of a message. It returns "" if value is zero or empty.
func Optional[T comparable](format string, value T) string {
	if value == *new(T) {
		return ""
	}
	return fmt.Sprintf(format, value)
}

// YesNo returns "yes" or "no".
func YesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

func InParens(text string) string { return Optional("(%s)", text) }

// OneLine replaces control characters with spaces, so that untrusted text cannot break a table or control the terminal.
func OneLine(text string) string {
	if text != paste.Plain(text) { // the next line's words must not look like a part of a command
		text = strings.ReplaceAll(text, "\n", commandGap)
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
}

// LocalTime formats the time of a run in the time zone of this machine.
func LocalTime(t time.Time) string { return t.Local().Format(apitype.OccurrenceLayout) }
