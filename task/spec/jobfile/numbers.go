package jobfile

import (
	"math"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/duration"
)

// The advice for a value that does not have its type.
const (
	integerAdvice = "write at most 9 digits, without a leading 0"
	bigAdvice     = "write only digits, without a leading 0"
	decimalAdvice = "write it as 2 or 1.5"
	boolAdvice    = "write true or false"
	spanAdvice    = "write it as 0-999999, the smaller number first; both are included"
	cpuAdvice     = "write 4, or 0.5 for half a CPU; from 0.001 to 1024"
	sizeAdvice    = "write 512Mi, 4Gi, 1Ti, or 0"
	percentAdvice = "write it as 20%, from 0% to 100% and without a fraction"
	shareAdvice   = "write 95% (from 1% to 100%), the number of tasks that must succeed, all or any"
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

func milliCPU(s string) (int, bool) {
	f, ok := decimal(s)
	if !ok {
		return 0, false
	}
	_, fraction, _ := strings.Cut(s, ".")
	m := math.Round(f * 1000)
	return int(m), len(fraction) <= 3 && m >= 1 && m <= task.MaxMilliCPU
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
