package yield

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
)

const (
	dayMinutes  = 24 * 60
	weekMinutes = 7 * dayMinutes
)

// week says for each minute, from Sunday 00:00 on, whether it is in the owner's hours.
type week [weekMinutes]bool

// weekOf reads entries such as "mon-fri 08:00-18:00".
func weekOf(hours []string) (*week, error) {
	w := new(week)
	for _, text := range hours {
		if !w.add(text) {
			return nil, task.NewProblem(task.ErrInvalid, fmt.Sprintf(`cannot read the hours %.100q: write "mon-fri 08:00-18:00", 22:00-06:00 or sat`, text), "")
		}
	}
	return w, nil
}

var (
	dash = lazy.Regexp(`\s*[-–—]\s*`)
	span = lazy.Regexp(`^(\d\d?):([0-5]\d)-(\d\d?):([0-5]\d)$`)
)

// add adds days, followed by times of day. Either may be missing. A time that crosses midnight begins on the named days.
func (w *week) add(text string) bool {
	var days []int
	var spans [][2]int
	for word := range strings.FieldsSeq(strings.ReplaceAll(dash().ReplaceAllString(strings.ToLower(text), "-"), ",", " ")) {
		if s, ok := spanOf(word); ok {
			spans = append(spans, s)
		} else if more := daysOf(word); more != nil && spans == nil {
			days = append(days, more...)
		} else {
			return false
		}
	}
	switch {
	case days == nil && spans == nil:
		return false
	case days == nil:
		days = daysOf("sun-sat")
	case spans == nil:
		spans = [][2]int{{0, dayMinutes}}
	}
	for _, day := range days {
		for _, s := range spans {
			for m := s[0]; m < s[1]; m++ {
				w[(day*dayMinutes+m)%weekMinutes] = true
			}
		}
	}
	return true
}

// spanOf reads "08:00-18:00" as minutes since midnight. The end may be on the next day.
func spanOf(word string) (s [2]int, ok bool) {
	m := span().FindStringSubmatch(word)
	if m == nil {
		return s, false
	}
	for i := range s {
		hour, _ := strconv.Atoi(m[1+2*i]) // the pattern admits only digits
		minute, _ := strconv.Atoi(m[2+2*i])
		s[i] = hour*60 + minute
	}
	if s[0] >= dayMinutes || s[1] > dayMinutes || s[0] == s[1] {
		return s, false
	}
	if s[1] < s[0] {
		s[1] += dayMinutes
	}
	return s, true
}

// daysOf reads "sat" or "fri-mon" as values of time.Weekday. It returns nil for anything else.
func daysOf(word string) []int {
	from, to, several := strings.Cut(word, "-")
	first, last := dayOf(from), dayOf(to)
	if !several {
		last = first
	}
	if first < 0 || last < 0 {
		return nil
	}
	days := []int{first}
	for d := first; d != last; {
		d = (d + 1) % 7
		days = append(days, d)
	}
	return days
}

func dayOf(name string) int {
	for d := range time.Saturday + 1 {
		if len(name) >= 3 && strings.HasPrefix(strings.ToLower(d.String()), name) {
			return int(d)
		}
	}
	return -1
}

// InHours returns a function that reports whether a time, in its own zone, is in the owner's hours. They must have passed Check.
func InHours(hours []string) func(time.Time) bool {
	if len(hours) > 0 {
		if w, err := weekOf(hours); err == nil {
			return w.has
		}
	}
	return func(time.Time) bool { return false }
}

func (w *week) full() bool { return !slices.Contains(w[:], false) }

func (w *week) has(t time.Time) bool {
	hour, minute, _ := t.Clock()
	return w[int(t.Weekday())*dayMinutes+hour*60+minute]
}

// around returns the period of the owner's hours that contains t. It walks through real minutes, so it is right when clocks change.
func (w *week) around(t time.Time) (began, ends time.Time, ok bool) {
	if !w.has(t) {
		return began, ends, false
	}
	began = t.Truncate(time.Minute)
	ends = began
	for n := 0; n < weekMinutes && w.has(began.Add(-time.Minute)); n++ {
		began = began.Add(-time.Minute)
	}
	for n := 0; n < weekMinutes && w.has(ends); n++ {
		ends = ends.Add(time.Minute)
	}
	return began, ends, true
}
