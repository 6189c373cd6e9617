package duration

import (
	"fmt"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// This file is for ages, such as how long a job is kept. People count those in days and months, so they may take m for months.

const daysInMonth = 30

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
