// Package duration reads and writes durations as people type them: 250ms, 5s, 1h30m, 1d.
package duration

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"lanjobs/task"
)

// Max is the longest duration that a job file may specify.
const Max = 3650 * task.Day

var units = []struct {
	name, word string
	size       task.Millis
}{{"d", "day", task.Day}, {"h", "hour", task.Hour}, {"m", "minute", task.Minute}, {"s", "second", task.Second}, {"ms", "millisecond", 1}}

// Errors of Parse.
var (
	errNoLength = errors.New("is not a duration")
	errTooLong  = errors.New("is too long")
)

// Parse reads a duration: 250ms, 5s, 5m, 1h30m, 1d, or 0. Units go from large to small, each at most once.
// A number without a unit is refused: some tools read it as seconds, some as minutes.
func Parse(s string) (task.Millis, error) {
	if s == "0" {
		return 0, nil
	}
	if s == "" {
		return 0, errNoLength
	}
	var sum task.Millis
	next := 0 // index of the largest unit that may still follow
	for rest := s; rest != ""; {
		digits := Digits(rest)
		letters := strings.IndexFunc(rest[digits:], func(r rune) bool { return r >= '0' && r <= '9' })
		if letters < 0 {
			letters = len(rest) - digits
		}
		unit := unitIndex(rest[digits : digits+letters])
		if digits == 0 || unit < next {
			return 0, errNoLength
		}
		n, err := strconv.ParseInt(rest[:digits], 10, 64)
		if err != nil || n > int64(Max/units[unit].size) {
			return 0, errTooLong
		}
		sum += task.Millis(n) * units[unit].size
		rest, next = rest[digits+letters:], unit+1
	}
	if sum > Max {
		return 0, errTooLong
	}
	return sum, nil
}

func unitIndex(name string) int {
	for i, u := range units {
		if u.name == name {
			return i
		}
	}
	return -1
}

// Digits returns the number of decimal digits at the start of s.
func Digits(s string) int { return len(s) - len(strings.TrimLeft(s, "0123456789")) }

// Short formats a duration in one unit, such as 18s, 4m, 3h or 2d.
func Short(seconds float64) string {
	text := Long(seconds)
	return text[:strings.IndexAny(text, "smhd")+1]
}

// Long formats a duration in up to two units, such as 4m12s, 2h05m, 3d4h or 4m.
func Long(seconds float64) string {
	s := int(max(seconds, 0))
	switch {
	case s < 60:
		return fmt.Sprintf("%ds", s)
	case s < 60*60:
		return strings.TrimSuffix(fmt.Sprintf("%dm%02ds", s/60, s%60), "00s")
	case s < 48*60*60:
		return strings.TrimSuffix(fmt.Sprintf("%dh%02dm", s/3600, s/60%60), "00m")
	}
	return strings.Replace(fmt.Sprintf("%dd%dh", s/86400, s/3600%24), "d0h", "d", 1)
}

// Fine is like Long for a measured time that may be very short, such as 12ms or 1.5s.
func Fine(seconds float64) string {
	switch millis := math.Round(seconds * 1000); {
	case millis <= 0 || seconds >= 10:
		return Long(seconds)
	case millis < 1000:
		return fmt.Sprintf("%.0fms", millis)
	}
	return strings.TrimSuffix(fmt.Sprintf("%.1f", seconds), ".0") + "s"
}

// Exact formats a duration that a person has set, such as a timeout. It rounds nothing away.
func Exact(seconds float64) string {
	if seconds == 0 {
		return "0s"
	}
	return Format(task.Millis(math.Round(seconds * 1000)))
}

// Format formats a duration in the form that Parse accepts, such as 1h30m. It uses days only from 48 hours on.
func Format(m task.Millis) string {
	if m == 0 {
		return "0"
	}
	var b strings.Builder
	if m < 0 {
		b.WriteByte('-')
		m = -m
	}
	for _, u := range units {
		if u.size == task.Day && m < 2*task.Day {
			continue
		}
		if n := m / u.size; n > 0 {
			b.WriteString(strconv.FormatInt(int64(n), 10))
			b.WriteString(u.name)
			m -= n * u.size
		}
	}
	return b.String()
}

// spellings maps common names of time units to their short forms, for suggesting corrections.
var spellings = map[string]string{
	"ms": "ms", "msec": "ms", "msecs": "ms", "millis": "ms", "millisecond": "ms", "milliseconds": "ms",
	"s": "s", "sec": "s", "secs": "s", "second": "s", "seconds": "s",
	"m": "m", "min": "m", "mins": "m", "minute": "m", "minutes": "m",
	"h": "h", "hr": "h", "hrs": "h", "hour": "h", "hours": "h",
	"d": "d", "day": "d", "days": "d", "w": "w", "wk": "w", "week": "w", "weeks": "w",
}

// Suggest returns a likely correction for a text that Parse refused with err.
func Suggest(s string, err error) string {
	if errors.Is(err, errTooLong) {
		return "at most " + strconv.Itoa(int(Max/task.Day)) + "d"
	}
	text := strings.ReplaceAll(strings.TrimSpace(s), " ", "")
	if strings.HasPrefix(text, "-") {
		return "a duration cannot be negative"
	}
	if n := Digits(text); n > 0 && n == len(text) {
		return text + "s or " + text + "m?"
	}
	days := inDays(text)
	meant, isUnderstood := respell(text)
	switch {
	case days != "" && isUnderstood: // a capital M
		return fmt.Sprintf("write %s for months, or %s for minutes", days, meant)
	case days != "":
		return "write " + days
	case isUnderstood:
		return "write " + meant
	}
	return "write it as 250ms, 5s, 5m, 1h30m or 1d"
}

// respell returns a text such as "90 min" in the form that Parse accepts. It reports false if it does not understand the text.
func respell(s string) (string, bool) {
	text := strings.ToLower(strings.ReplaceAll(s, " ", ""))
	var b strings.Builder
	for text != "" {
		n := Digits(text)
		whole, rest := text[:n], text[n:]
		fraction := ""
		if strings.HasPrefix(rest, ".") {
			f := Digits(rest[1:])
			fraction, rest = rest[:f+1], rest[f+1:]
		}
		l := 0
		for l < len(rest) && rest[l] >= 'a' && rest[l] <= 'z' {
			l++
		}
		unit := spellings[rest[:l]]
		if unit == "" && l == 0 && strings.HasSuffix(b.String(), "h") {
			unit = "m" // 1h30 means 1h30m
		}
		part := exactLength(whole, fraction, unit)
		if part == "" {
			return "", false
		}
		b.WriteString(part)
		text = rest[l:]
	}
	_, err := Parse(b.String())
	return b.String(), err == nil
}

// exactLength formats one number and unit so that Parse accepts it. For example, 1.5h becomes 1h30m. It returns "" if that is impossible.
func exactLength(whole, fraction, unit string) string {
	factor := 1
	if unit == "w" {
		factor, unit = 7, "d"
	}
	i := unitIndex(unit)
	if whole == "" || len(whole) > 12 || i < 0 {
		return ""
	}
	if fraction == "" && factor == 1 {
		return whole + unit
	}
	f, err := strconv.ParseFloat(whole+fraction, 64)
	if err != nil || f*float64(factor) > float64(Max/units[i].size) {
		return ""
	}
	return Format(task.Millis(math.Round(f * float64(factor) * float64(units[i].size))))
}
