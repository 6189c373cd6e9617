package syncer

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"lanjobs/task"
)

// This file has what the manifest stores about ended jobs: the attempt behind each entry, and a note for each job. retries.go compares both with the
// ledger.

// attempt identifies the run of a task that an entry's outcome comes from.
type attempt struct {
	job task.JobID
	// fence is the attempt's fencing token, which grows with each attempt in the cluster. It is 0 if nothing has arrived from the task.
	fence task.Fence
	// source is the fingerprint of the source when the job was submitted.
	source uint64
}

// fingerprint returns a number that changes with any change to a file, also if its size and date are restored.
func (s Stamp) fingerprint() uint64 { return uint64(s.Size + s.Modified + s.Touched) }

// attemptSeparator separates the parts of an attempt, which the manifest stores in the field of the awaited job. No job id contains it, so a release
// before 0.13.0 takes the field for a deleted job, and clears it when it changes the entry.
const attemptSeparator = "@"

// jobField encodes the id of the job that the entry awaits or, if there is none, the entry's last attempt.
func (e *entry) jobField() string {
	if e.job != "" || e.last.job == "" {
		return string(e.job)
	}
	fence := strconv.FormatUint(uint64(e.last.fence), 36)
	return string(e.last.job) + attemptSeparator + fence + attemptSeparator + strconv.FormatUint(e.last.source, 36)
}

// parseJobField is the inverse of jobField.
func (e *entry) parseJobField(text string) {
	job, rest, hasEnded := strings.Cut(text, attemptSeparator)
	if !hasEnded {
		e.job = task.JobID(job)
		return
	}
	fenceText, sourceText, _ := strings.Cut(rest, attemptSeparator)
	fence, _ := strconv.ParseUint(fenceText, 36, 64) // the line has its checksum
	source, _ := strconv.ParseUint(sourceText, 36, 64)
	e.last = attempt{job: task.JobID(job), fence: task.Fence(fence), source: source}
}

// NoteFence notes the fencing token of the attempt that an item's result or output comes from. Call it before Expect, RecordOutput and Commit. If an
// item gets parts of two attempts, the lower token is kept, so that the later attempt is fetched again in full.
func (d *Delivery) NoteFence(item string, fence task.Fence) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if earlier := d.fences[item]; earlier == 0 || fence < earlier {
		d.fences[item] = fence
	}
}

// stopAwaiting clears the job that e awaits, and stores it in e.last with the item's fencing token. The caller must put e.
func (d *Delivery) stopAwaiting(item string, e *entry) {
	e.last = attempt{job: e.job, fence: d.fences[item], source: e.fingerprint()}
	e.job = ""
}

// jobNote is what the manifest stores about a job, so that a later run can tell whether the job's retries are usable.
type jobNote struct {
	cacheKey string // Invocation.CacheKey of its entries
	inputs   string // the result of jobInputs when the note was made
	version  string // from Ledger.Versions, at the last comparison; "" before the first
}

// jobNotePrefix begins the path of the entry that stores a jobNote. That entry has the state stateMeta, so no release takes it for a source.
const jobNotePrefix = "job "

// noteOf returns the stored note of a job, and whether there is one.
func (m *manifest) noteOf(job task.JobID) (note jobNote, exists bool) {
	e := m.lookup(jobNotePrefix+string(job), stateMeta)
	if e == nil {
		return note, false
	}
	_, _ = fmt.Sscan(e.note, &note.cacheKey, &note.inputs, &note.version) // the version may be missing
	return note, true
}

// putNote stores the note of a job.
func (m *manifest) putNote(job task.JobID, note jobNote) {
	text := strings.Join([]string{note.cacheKey, note.inputs, note.version}, " ")
	m.put(entry{path: jobNotePrefix + string(job), state: stateMeta, note: text})
}

// forgetVersion makes the next checkRetries compare a job again, even if the job has not changed.
func (m *manifest) forgetVersion(job task.JobID) {
	if note, _ := m.noteOf(job); note.version != "" {
		note.version = ""
		m.putNote(job, note)
	}
}

// notedJob returns the id of the job if the entry stores a jobNote, and "" otherwise.
func (e *entry) notedJob() task.JobID {
	if e.state != stateMeta {
		return ""
	}
	if job, isNote := strings.CutPrefix(e.path, jobNotePrefix); isNote {
		return task.JobID(job)
	}
	return ""
}

func (m *manifest) hasJobNotes() bool {
	for _, e := range m.entries {
		if e.notedJob() != "" {
			return true
		}
	}
	return false
}

// latestJob returns the job that the entry awaits, or else the job of its last attempt, or "".
func (e *entry) latestJob() task.JobID { return cmp.Or(e.job, e.last.job) }

// maxUnusedNotes bounds the notes of jobs that no entry names. They let jobHasKeyOf recognise the files of such a job. When there are
// more, all are dropped.
const maxUnusedNotes = 100

// dropUnusedNotes deletes all job notes that no entry refers to, but only if there are more than maxUnusedNotes.
func (m *manifest) dropUnusedNotes() {
	isUsed := map[task.JobID]bool{}
	for _, e := range m.entries {
		isUsed[e.latestJob()] = true
	}
	var unused []*entry
	for _, e := range m.entries {
		if job := e.notedJob(); job != "" && !isUsed[job] {
			unused = append(unused, e)
		}
	}
	if len(unused) <= maxUnusedNotes {
		return
	}
	for _, e := range unused {
		m.drop(*e)
	}
}

// noteJob stores a jobNote for a job that has none, so that checkRetries follows the job. cacheKey comes from the entry of any of its items. If the
// ledger cannot describe the job, no note is stored.
func (r *syncRun) noteJob(ctx context.Context, job task.JobID, cacheKey string) {
	if _, exists := r.manifest.noteOf(job); exists || r.inv.Ledger == nil {
		return
	}
	if inputs, err := r.inv.jobInputs(ctx, job); err == nil {
		r.manifest.putNote(job, jobNote{cacheKey: baseKey(cacheKey), inputs: inputs})
	}
}

// jobInputs returns a digest of the inputs that all tasks of a job would get now: Ledger.JobDigest, and the stamps of the watched files.
func (inv *Invocation) jobInputs(ctx context.Context, job task.JobID) (string, error) {
	cacheKey, err := inv.Ledger.JobDigest(ctx, job)
	watched := task.Map(inv.Watched, func(file File) Stamp {
		stamp, _ := StampOf(file.Path) // a file that is gone has none
		return stamp
	})
	return Digest(fmt.Sprint(cacheKey, watched)), err
}
