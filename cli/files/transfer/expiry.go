package transfer

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/files/syncer"
	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/spec/origin"
)

// Expiry is --keep-replaced for a command without the record of --sync. The nil value lets no file expire.
//
// The note of each file that the command keeps has its results, its line and its time. The same line lets the file expire after the time
// that it has then, so a user can change that time. But a line may have another text each night, as with $(date). So any line with the same
// results lets the file expire too, though never before the noted time. A file that was kept without the flag never expires.
type Expiry struct {
	after         time.Duration
	results, line string // digests
}

// NewExpiry returns the expiry for the files of a job, or nil if after is nil. spec is nil if the user may not see it.
func NewExpiry(c *command.Call, spec *task.Spec, after *time.Duration) *Expiry {
	if after == nil {
		return nil
	}
	if spec == nil {
		return &Expiry{after: *after, results: unknownJob, line: unknownJob}
	}
	var patterns []string
	for _, st := range spec.Stages {
		patterns = slices.Concat(patterns, st.Results, st.Reports)
	}
	values := task.Map(spec.Params, func(p task.Param) string { return p.Value })
	return &Expiry{
		after:   *after,
		results: syncer.Digest(fmt.Sprintf("%q", patterns)),
		line:    syncer.Digest(fmt.Sprintf("%q %q %q %q", c.Path, c.Input.Dir, origin.Of(spec).File(), values)),
	}
}

// unknownJob stands for the results and the line of a job whose spec the user may not see.
const unknownJob = "unknown"

// Spec returns the job, or nil if the user may not see it.
func (s *Sources) Spec() *task.Spec {
	if s == nil {
		return nil
	}
	return s.spec
}

func (e *Expiry) keepsNone() bool { return e != nil && e.after == 0 }

// ownerFormat is stored in the notes of package replaced. It has the results, the line, and the time in seconds.
const ownerFormat = "timed-%s-%s-%d"

// owner returns whose the files are that the command keeps. With a time of 0, it keeps a file only against the user's wish, so that one stays.
func (e *Expiry) owner() replaced.Owner {
	if e == nil || e.after == 0 {
		return replaced.User
	}
	return replaced.Owner(fmt.Sprintf(ownerFormat, e.results, e.line, e.after/time.Second))
}

// mayExpire reports whether the command may delete a file that is older than its time.
func (e *Expiry) mayExpire(file replaced.File) bool {
	var results, line string
	var seconds int64
	_, err := fmt.Sscanf(dashesAsSpaces(string(file.Owner)), dashesAsSpaces(ownerFormat), &results, &line, &seconds)
	if err != nil || results != e.results {
		return false
	}
	isSameLine := line == e.line && line != unknownJob
	return isSameLine || seconds <= int64(e.after/time.Second)
}

func dashesAsSpaces(text string) string { return strings.ReplaceAll(text, "-", " ") }

// Expire deletes the replaced files whose time is over, and says so. Call it before the work, whose results may need the space.
func (r *Results) Expire() {
	if r.Expiry == nil {
		return
	}
	store := replaced.Folder{Dir: r.Into, Clock: r.Call.Clock}
	deleted, err := store.Expire(r.Expiry.after, r.Expiry.mayExpire)
	store.SayExpired(deleted, err, r.Call.Report.Note)
}

// WarnOfReplaced warns if the replaced files of a folder are large for its disk. Only a command that has just written there calls it, or a
// line that looks for work each minute would send a mail each time.
func WarnOfReplaced(c *command.Call, kept task.ReplacedFiles, dir string) {
	if !kept.IsLarge {
		return
	}
	c.Report.Warn("lanjobs: warning: %s keeps %s, which is more than a tenth of the free space. They may be your only copies. "+
		"Delete those that you do not need. With --keep-replaced 30d, new ones expire after 30 days.",
		replaced.Folder{Dir: dir}.Show(), replaced.Amount{Files: kept.Files, Bytes: kept.Bytes})
}

// CheckReplaced returns what the folder keeps. If the command has delivered a file, it also calls WarnOfReplaced.
func (r *Results) CheckReplaced() task.ReplacedFiles {
	kept := replaced.Folder{Dir: r.Into}.Measure()
	if len(r.Done) > 0 {
		WarnOfReplaced(r.Call, kept, r.Into)
	}
	return kept
}
