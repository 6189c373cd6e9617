package duration

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// This file is for ages, such as how long a job is kept. People count those in days and months, so they may take m for months.

const (
	daysInMonth = 30
	daysInYear  = 365
)

// Words formats a duration with the names of its units, such as "1 hour 30 minutes". It rounds nothing away.
func Words(m task.Millis) string {
	var parts []string
	for _, u := range units {
		if n := m / u.size; n > 0 {
			parts = append(parts, wording.Count(int(n), u.word))
			m -= n * u.size
		}
	}
	if len(parts) == 0 {
		return "0 seconds"
	}
	return strings.Join(parts, " ")
}

// MonthsNote says how to write an age such as 3m if months are meant. It returns "" for any other text, and from an hour on.
func MonthsNote(age string) string {
	number, inMinutes := strings.CutSuffix(age, "m")
	n, err := strconv.Atoi(number)
	if !inMinutes || err != nil || n < 1 || n >= 60 {
		return ""
	}
	return fmt.Sprintf("%s means %s. For %s, write %dd", age, wording.Count(n, "minute"), wording.Count(n, "month"), n*daysInMonth)
}

// SuggestAge is Suggest for an age. It never suggests the unit m.
func SuggestAge(s string, err error) string {
	text := strings.TrimSpace(s)
	if days := inDays(text); days != "" {
		return "write " + days
	}
	if text != "" && Digits(text) == len(text) {
		return fmt.Sprintf("write %sd for days, or %[1]sh for hours", text)
	}
	if errors.Is(err, errTooLong) || strings.HasPrefix(text, "-") {
		return Suggest(s, err)
	}
	meant, isUnderstood := respell(text)
	if !isUnderstood {
		return "write it as 12h or 30d"
	}
	if length, _ := Parse(meant); length > 0 && length < task.Hour && strings.HasSuffix(meant, "m") {
		return fmt.Sprintf("write %ds", length/task.Second)
	}
	return "write " + meant
}

// calendarUnits have the days of the units that Parse lacks, because their length varies.
var calendarUnits = map[string]int{
	"mo": daysInMonth, "mos": daysInMonth, "mon": daysInMonth, "mth": daysInMonth, "month": daysInMonth, "months": daysInMonth,
	"y": daysInYear, "yr": daysInYear, "yrs": daysInYear, "year": daysInYear, "years": daysInYear,
}

// inDays returns a text such as 3M or "2 years" in days, or "" if it has another unit or is too long.
func inDays(text string) string {
	digits := Digits(text)
	unit := strings.TrimSpace(text[digits:])
	if unit == "M" {
		unit = "month"
	}
	days := calendarUnits[strings.ToLower(unit)]
	n, err := strconv.Atoi(text[:digits])
	if err != nil || days == 0 || n > int(Max/task.Day)/days {
		return ""
	}
	return strconv.Itoa(n*days) + "d"
}
