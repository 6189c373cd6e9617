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

// Expiry implements --keep-replaced for a command without --sync. With a nil Expiry, no backup expires.
//
// Each backup is tagged with a hash of the job's result patterns, a hash of the invocation, and the retention period. The same invocation
// applies its current period, so the user can change the period. But an invocation may differ each night, as with $(date). So any
// invocation with the same result patterns also expires the backup, though never before the tagged period. A backup made without the flag
// never expires.
type Expiry struct {
	after               time.Duration
	results, invocation string // hashes
}

// NewExpiry returns the expiry for the files of a job, or nil if after is nil. spec is nil if the user may not see it.
func NewExpiry(c *command.Call, spec *task.Spec, after *time.Duration) *Expiry {
	if after == nil {
		return nil
	}
	if spec == nil {
		return &Expiry{after: *after, results: unknownJob, invocation: unknownJob}
	}
	var patterns []string
	for _, st := range spec.Stages {
		patterns = slices.Concat(patterns, st.Results, st.Reports)
	}
	values := task.Map(spec.Params, func(p task.Param) string { return p.Value })
	return &Expiry{
		after:      *after,
		results:    syncer.Digest(fmt.Sprintf("%q", patterns)),
		invocation: syncer.Digest(fmt.Sprintf("%q %q %q %q", c.Path, c.Input.Dir, origin.Of(spec).File(), values)),
	}
}

// unknownJob replaces both hashes if the user may not see the job's spec.
const unknownJob = "unknown"

// Spec returns the job's spec, or nil if the user may not see it.
func (s *Sources) Spec() *task.Spec {
	if s == nil {
		return nil
	}
	return s.spec
}

// keepsNone reports whether the user has turned backups off with --keep-replaced 0.
func (e *Expiry) keepsNone() bool { return e != nil && e.after == 0 }

// ownerFormat is the on-disk format of a backup's tag: the hashes of the result patterns and the invocation, and the period in seconds.
const ownerFormat = "timed-%s-%s-%d"

// owner returns the tag for this command's backups. A backup that is made despite --keep-replaced 0 never expires.
func (e *Expiry) owner() replaced.Owner {
	if e == nil || e.after == 0 {
		return replaced.User
	}
	return replaced.Owner(fmt.Sprintf(ownerFormat, e.results, e.invocation, e.after/time.Second))
}

// mayExpire reports whether the tag of a backup lets this command delete it once it is older than e.after.
func (e *Expiry) mayExpire(file replaced.File) bool {
	var results, invocation string
	var seconds int64
	_, err := fmt.Sscanf(dashesAsSpaces(string(file.Owner)), dashesAsSpaces(ownerFormat), &results, &invocation, &seconds)
	if err != nil || results != e.results {
		return false
	}
	isSameInvocation := invocation == e.invocation && invocation != unknownJob
	return isSameInvocation || seconds <= int64(e.after/time.Second)
}

func dashesAsSpaces(text string) string { return strings.ReplaceAll(text, "-", " ") }

// Expire deletes the expired backups in r.Into, and prints a note. It does nothing without r.Expiry. Call it before the job runs, whose
// results may need the space.
func (r *Results) Expire() {
	if r.Expiry == nil {
		return
	}
	store := replaced.Folder{Dir: r.Into, Clock: r.Call.Clock}
	deleted, err := store.Expire(r.Expiry.after, r.Expiry.mayExpire)
	store.SayExpired(deleted, err, r.Call.Report.Note)
}

// WarnOfReplaced warns if the backups in dir are large for their disk. Call it only after a write to dir, or a schedule that polls each
// minute would send a mail each time.
func WarnOfReplaced(c *command.Call, kept task.ReplacedFiles, dir string) {
	if !kept.IsLarge {
		return
	}
	c.Report.Warn("lanjobs: warning: %s keeps %s, which is more than a tenth of the free space. They may be your only copies. "+
		"Delete those that you do not need. With --keep-replaced 30d, new ones expire after 30 days.",
		replaced.Folder{Dir: dir}.Show(), replaced.Amount{Files: kept.Files, Bytes: kept.Bytes})
}

// CheckReplaced returns the number and size of the backups in r.Into. If the command has delivered a file, it also calls WarnOfReplaced.
func (r *Results) CheckReplaced() task.ReplacedFiles {
	kept := replaced.Folder{Dir: r.Into}.Measure()
	if len(r.Done) > 0 {
		WarnOfReplaced(r.Call, kept, r.Into)
	}
	return kept
}
