package jobfile

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/typo"
)

func bigInteger(s string) (int64, bool) {
	digits := duration.Digits(s)
	hasLeadingZero := digits > 1 && s[0] == '0'
	if digits == 0 || digits != len(s) || digits > 16 || hasLeadingZero {
		return 0, false
	}
	n, err := strconv.ParseInt(s, 10, 64)
	return n, err == nil && n <= task.MaxRange
}

// span parses 0-999999. Both ends are included here, while the End of a RangeSpec is not.
func span(s string) (task.RangeSpec, bool) {
	first, last, _ := strings.Cut(s, "-")
	a, ok := bigInteger(first)
	b, ok2 := bigInteger(last)
	return task.RangeSpec{Start: a, End: b + 1}, ok && ok2 && a <= b && b < task.MaxRange
}

func suggestSpan(s string) string {
	const how = "as in range: 0-999999, from a number to one that is not smaller; both are included"
	for _, sep := range []string{"..=", "...", "..", " to ", "–", ",", ":", "-"} {
		first, last, ok := strings.Cut(s, sep)
		if !ok {
			continue
		}
		first, last = strings.TrimSpace(first), strings.TrimSpace(last)
		for _, text := range []string{first + "-" + last, last + "-" + first} {
			if _, ok := span(text); ok {
				return "write " + text
			}
		}
	}
	if n, ok := bigInteger(s); ok && n > 0 {
		return fmt.Sprintf("write 0-%d for that many numbers", n-1)
	}
	return how
}

func milliCPU(s string) (int, bool) {
	f, ok := decimal(s)
	if !ok {
		return 0, false
	}
	_, fraction, _ := strings.Cut(s, ".")
	m := math.Round(f * 1000)
	return int(m), len(fraction) <= 3 && m >= 1 && m <= task.MaxMilliCPU
}

func suggestCPU(s string) string {
	if n, ok := integer(strings.TrimSuffix(s, "m")); ok && strings.HasSuffix(s, "m") && n > 0 {
		return "write " + strconv.FormatFloat(float64(n)/1000, 'f', -1, 64)
	}
	if p, ok := percent(s); ok && p > 0 {
		return "write " + strconv.FormatFloat(float64(p)/100, 'f', -1, 64) + " for this share of one CPU"
	}
	if f, ok := decimal(s); ok && f < 0.001 {
		return "write at least 0.001, also for a task that only waits"
	}
	return fmt.Sprintf("write 4, or 0.5 for half a CPU; from 0.001 to %d", task.MaxMilliCPU/1000)
}

var sizes = []struct {
	name string
	mega int64
}{{"Mi", 1}, {"Gi", 1 << 10}, {"Ti", 1 << 20}}

// megabytes parses a size in MiB: 512Mi, 1.5Gi, 1Ti, or 0. A number without a unit is an error, because some tools read it as bytes and
// others as megabytes.
func megabytes(s string) (int, bool) {
	if s == "0" {
		return 0, true
	}
	for _, u := range sizes {
		digits, ok := strings.CutSuffix(s, u.name)
		if !ok {
			continue
		}
		f, ok := decimal(digits)
		f = math.Ceil(f * float64(u.mega))
		return int(min(f, task.MaxResourceMB)), ok && f <= task.MaxResourceMB
	}
	return 0, false
}

func suggestSize(s string) string {
	const how = "write 512Mi, 4Gi, 1Ti, or 0"
	text := strings.ToLower(strings.ReplaceAll(s, " ", ""))
	if n := duration.Digits(text); n > 0 && n == len(text) {
		return text + "Mi or " + text + "Gi?"
	}
	for _, u := range sizes {
		letter := strings.ToLower(u.name[:1])
		for _, end := range []string{letter + "ib", letter + "b", letter + "i", letter} {
			if digits, ok := strings.CutSuffix(text, end); ok {
				if _, ok := megabytes(digits + u.name); ok {
					return "write " + digits + u.name
				}
			}
		}
	}
	return how
}

func suggestPercent(s string) string {
	if n, ok := integer(s); ok && n <= 100 {
		return "write " + s + "%"
	}
	return "from 0 to 100%, without a fraction"
}

// boolean accepts the spellings of YAML 1.2.
func boolean(s string) (value, ok bool) {
	switch s {
	case "true", "True", "TRUE":
		return true, true
	case "false", "False", "FALSE":
		return false, true
	}
	return false, false
}

func suggestBool(s string) string {
	switch typo.Fold(s) {
	case "true", "yes", "on", "1", "y":
		return "write true"
	case "false", "no", "off", "0", "n":
		return "write false"
	}
	return "write true or false"
}

func suggestShare(s string) string {
	if text := strings.ToLower(strings.ReplaceAll(s, " ", "")); text != s {
		if _, ok := partOrCount(text); ok {
			return "write " + text
		}
	}
	return "write 95% (from 1% to 100%), the number of tasks that must succeed, all or any"
}

// integer parses decimal digits. It returns false for other forms of numbers, because tools disagree about them: 010 is 8 or 10, and 1e3
// and 1_000 are numbers or texts.
func integer(s string) (int, bool) {
	n, ok := bigInteger(s)
	return int(n), ok && len(s) <= 9
}

func decimal(s string) (float64, bool) {
	whole, fraction, point := strings.Cut(s, ".")
	hasBadFraction := point && (fraction == "" || duration.Digits(fraction) != len(fraction))
	if _, ok := integer(whole); !ok || hasBadFraction || len(s) > 20 {
		return 0, false
	}
	f, err := strconv.ParseFloat(s, 64)
	return f, err == nil
}

// percent parses 20%, or 0.
func percent(s string) (int, bool) {
	if s == "0" {
		return 0, true
	}
	digits, ok := strings.CutSuffix(s, "%")
	if !ok {
		return 0, false
	}
	n, ok := integer(digits)
	return n, ok && n <= 100
}

// partOrCount parses 95%, a count, all or any.
func partOrCount(s string) (task.Success, bool) {
	switch s {
	case "all":
		return task.Success{Percent: 100}, true
	case "any":
		return task.Success{Count: 1}, true
	}
	if n, ok := integer(s); ok && n > 0 {
		return task.Success{Count: n}, true
	}
	n, ok := percent(s)
	return task.Success{Percent: n}, ok && n > 0
}

func suggestNumber(s string) string {
	const how = "write it with digits only"
	text := strings.ReplaceAll(strings.TrimSpace(s), "_", "")
	digits := strings.TrimLeft(text, "0")
	if n := duration.Digits(text); n == len(text) && n > 0 {
		if digits == "" {
			digits = "0"
		}
		if len(digits) > 9 {
			return "too large"
		}
		if len(digits) < len(text) {
			return fmt.Sprintf("write %s (a leading 0 means octal to some tools)", digits)
		}
		return "write " + digits
	}
	if n, err := strconv.ParseInt(text, 0, 32); err == nil && n > 0 {
		return fmt.Sprintf("write %d", n)
	}
	if f, err := strconv.ParseFloat(text, 64); err == nil && f > 0 && f < 1e9 && f == float64(int(f)) {
		return fmt.Sprintf("write %d", int(f))
	}
	return how
}
