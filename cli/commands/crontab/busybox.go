package crontab

import (
	"bytes"
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"slices"
	"strings"

	"lanjobs/task/text/lazy"
	"lanjobs/task/text/plaintext"
)

// This file has what is special to the crond of BusyBox. Where that drops a part of a crontab, the import keeps the part and says so. The
// crontab may come from another machine, and `rm -r $DIR/*` without its variable would do harm.

// busyBoxPath has the folders that BusyBox's init and OpenRC give to crond, whose environment the lines inherit.
const busyBoxPath = "/sbin:/usr/sbin:/bin:/usr/bin:/usr/local/sbin:/usr/local/bin"

// hasBusyBoxCrond reports whether the crond of a machine is BusyBox. It reads the program, which may be a link of either kind or a copy.
func hasBusyBoxCrond(root fs.FS) bool {
	for _, file := range []string{"usr/sbin/crond", "sbin/crond", "usr/bin/crond", "bin/crond"} {
		if program, err := fs.ReadFile(root, file); err == nil {
			return bytes.Contains(program, []byte("BusyBox v"))
		}
	}
	return false
}

// continuedLines yields the lines of a text with their numbers. A backslash at the end of a line joins the next one to it.
func continuedLines(text string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		first, joined := 0, ""
		for number, written := range plaintext.Lines(text) {
			if first == 0 {
				first = number
			}
			part, continues := strings.CutSuffix(written, `\`)
			joined += part
			if continues {
				continue
			}
			if !yield(first, joined) {
				return
			}
			first, joined = 0, ""
		}
		if first != 0 {
			yield(first, joined)
		}
	}
}

var (
	// endsAtSeven matches a weekday field with a 7 that BusyBox cannot read. It then takes all days.
	endsAtSeven = lazy.Regexp(`(^|[,-])7($|[,/])`)
	wholeWeek   = lazy.Regexp(`^[01]-7$`)
)

// busyBoxDoubts says what the schedule of a line does and BusyBox's crond does not.
func busyBoxDoubts(l *line) (notes []string) {
	times := strings.Fields(l.writtenTime)
	isMacro := len(times) == 1 // BusyBox keeps a # in such a line
	if weekday := times[len(times)-1]; endsAtSeven().MatchString(weekday) && !wholeWeek().MatchString(weekday) {
		notes = append(notes, fmt.Sprintf("BusyBox's crond cannot read the weekday %s, and takes it for every day. For the schedule, 7 is Sunday.", weekday))
	}
	if before, _, hasHash := strings.Cut(l.script, "#"); hasHash && !isMacro && !beginsComment(before) {
		notes = append(notes, "BusyBox's crond ends the command at its #, even inside a word or quotes. The schedule runs the whole command.")
	}
	ignored := slices.DeleteFunc(slices.Sorted(maps.Keys(l.settings)), func(name string) bool {
		return slices.Contains([]string{"SHELL", "MAILTO", "CRON_TZ", "PATH"}, name)
	})
	if len(ignored) > 0 {
		notes = append(notes, fmt.Sprintf("the schedule gets %s from the crontab. BusyBox's crond ignores such environment lines.", strings.Join(ignored, ", ")))
	}
	if _, hasPath := l.settings["PATH"]; hasPath {
		notes = append(notes, "most builds of BusyBox's crond ignore the PATH of a crontab. The schedule searches that PATH first, and then crond's.")
	}
	return notes
}

// beginsComment reports whether the shell takes a # for a comment, given the text before it.
func beginsComment(before string) bool {
	return strings.TrimRight(before, blanks) != before && parseScript(before) != nil
}
