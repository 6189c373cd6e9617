package view

import (
	"strconv"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// MaxNamed is how many machines, jobs or ids one sentence lists.
const MaxNamed = 3

// maxEcho limits how many characters of a user's input an error message repeats.
const maxEcho = 80

// Quote quotes a user's input, shortened to maxEcho characters.
func Quote(s string) string { return strconv.Quote(clip.End(s, maxEcho)) }

// WallTime converts Unix milliseconds to a time in UTC. It returns nil for 0.
func WallTime(millis int64) *time.Time {
	if millis == 0 {
		return nil
	}
	return new(time.UnixMilli(millis).UTC())
}

// Invalid returns the error for an invalid request, with a hint for the user.
func Invalid(detail, hint string) error { return task.NewProblem(task.ErrInvalid, detail, hint) }

// PlainName reports whether s is a valid name for a queue, channel or cluster.
func PlainName(s string) bool { return names.Valid(s) && !strings.HasSuffix(s, "-") }

// Alert returns a stored alert with its commands marked.
func Alert(a task.Alert) task.Alert {
	a.Text = paste.Stored(a.Text)
	a.Fix = paste.Stored(a.Fix)
	return a
}
