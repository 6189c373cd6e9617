package cmdline

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/guess"
)

// FilledInDate points out a date that the person's shell has filled in. earlier is the line that r replaces in an edit, or nil.
func FilledInDate(c *command.Call, r, earlier *request.Request) guess.Finding {
	words := slices.DeleteFunc(r.Args(), func(word string) bool {
		isOld := earlier != nil && slices.Contains(earlier.Args(), word)
		return isOld || strings.HasPrefix(word, "--schedule=") || strings.HasPrefix(word, "--data-dir=")
	})
	date := currentDateIn(strings.Join(words, " "), c.Clock.Wall().Local())
	if date == "" {
		return guess.Finding{}
	}
	return guess.Finding{What: fmt.Sprintf("every run will use the same date, %s. If your shell has filled in $(date), let each run do that: "+
		"put the command into sh -c '…'", date)}
}

// The usual ways to write a day, and a month or weekday. A time may follow a day without a gap.
var (
	dayLayouts = []string{"2006-01-02", "20060102", "2006_01_02", "2006.01.02", "2006/01/02", "02-01-2006", "02.01.2006", "02_01_2006", "02/01/2006",
		"02012006", "01-02-2006", "01_02_2006", "01/02/2006", "01022006", "06-01-02", "02-01-06", "02.01.06", "01-02-06", "01/02/06", "02Jan2006", "02-Jan-2006", "Jan _2"}
	wordLayouts = []string{"060102", "020106", "010206", "2006-01", "2006_01", "2006/01", "200601", "Monday", "January"}
)

// currentDateIn returns the part of a text that date has probably printed just now, or "". Reports often ask for yesterday.
func currentDateIn(text string, now time.Time) string {
	find := func(before, date, after string) bool {
		return strings.Contains(text, date) && regexp.MustCompile(before+regexp.QuoteMeta(date)+after).MatchString(text)
	}
	for _, day := range []time.Time{now, now.UTC(), now.AddDate(0, 0, -1)} {
		for _, layout := range dayLayouts {
			if date := day.Format(layout); find(`(^|\D)`, date, "") {
				return date
			}
		}
	}
	for _, layout := range wordLayouts {
		if date := now.Format(layout); find(`(^|[\W_])`, date, `($|[^\w-]|[_-]\D)`) {
			return date
		}
	}
	for ago := range int64(60) {
		if seconds := strconv.FormatInt(now.Unix()-ago, 10); find(`(^|\D)`, seconds, "") {
			return seconds
		}
	}
	return ""
}
