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

// Advice says how to write a duration. It names the unit m, because people may take it for months.
const Advice = "write it as 250ms, 90s, 1h30m or 30d, up to 3650d; m means minutes"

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
