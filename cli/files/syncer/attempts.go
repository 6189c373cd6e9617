package syncer

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"lanjobs/task"
)

// This file has what the record keeps about jobs that have ended: the attempt behind each entry, and a note for each job. retries.go compares
// both with the ledger.

// attempt identifies the run of a task whose outcome an entry has.
type attempt struct {
	job task.JobID
	// fence grows with each attempt in the cluster. It is 0 if nothing has arrived from the task.
	fence task.Fence
	// source is the fingerprint of the source when the job was submitted.
	source uint64
}

// fingerprint returns a number that changes with any change to a file, also if its size and date are restored.
func (s Stamp) fingerprint() uint64 { return uint64(s.Size + s.Modified + s.Touched) }

// attemptMark separates the parts of an attempt, which a record stores in the field of the awaited job. No job has such an id, so a release
// before 0.13.0 takes it for a deleted job, and clears the field when it changes the entry.
const attemptMark = "@"

// jobField returns the awaited job of an entry, or else its last attempt.
func (e *entry) jobField() string {
	if e.job != "" || e.last.job == "" {
		return string(e.job)
	}
	fence := strconv.FormatUint(uint64(e.last.fence), 36)
	return string(e.last.job) + attemptMark + fence + attemptMark + strconv.FormatUint(e.last.source, 36)
}

func (e *entry) parseJobField(text string) {
	job, rest, hasEnded := strings.Cut(text, attemptMark)
	if !hasEnded {
		e.job = task.JobID(job)
		return
	}
	fenceText, sourceText, _ := strings.Cut(rest, attemptMark)
	fence, _ := strconv.ParseUint(fenceText, 36, 64) // the line has its checksum
	source, _ := strconv.ParseUint(sourceText, 36, 64)
	e.last = attempt{job: task.JobID(job), fence: task.Fence(fence), source: source}
}

// Attempted notes that a result or the answer of an item comes from the attempt with this fence. Call it before Expect, Answered and Arrived.
// If an item gets parts of two attempts, the earlier one counts, so that the later one is fetched whole.
func (d *Delivery) Attempted(item string, fence task.Fence) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if earlier := d.fences[item]; earlier == 0 || fence < earlier {
		d.fences[item] = fence
	}
}

// stopAwaiting turns the awaited job of an item's entry into its last attempt.
func (d *Delivery) stopAwaiting(item string, e *entry) {
	e.last = attempt{job: e.job, fence: d.fences[item], source: e.fingerprint()}
	e.job = ""
}

// jobNote is what the record knows about a job of the line.
type jobNote struct {
	work    string // Line.Work of its entries
	inputs  string // the result of jobInputs at its submit
	version string // from Ledger.Versions, at the last comparison; "" before the first
}

// jobMark begins the path of the entry that stores a jobNote. That entry has the state stateWork, so no release takes it for a source.
const jobMark = "job "

func (r *record) noteOf(job task.JobID) (note jobNote, exists bool) {
	e := r.about(jobMark+string(job), stateWork)
	if e == nil {
		return note, false
	}
	_, _ = fmt.Sscan(e.note, &note.work, &note.inputs, &note.version) // the version may be missing
	return note, true
}

func (r *record) putNote(job task.JobID, note jobNote) {
	text := strings.Join([]string{note.work, note.inputs, note.version}, " ")
	r.put(entry{content: content{path: jobMark + string(job)}, state: stateWork, note: text})
}

// notedJob returns the job whose note an entry stores, or "".
func (e *entry) notedJob() task.JobID {
	if e.state != stateWork {
		return ""
	}
	if job, isNote := strings.CutPrefix(e.path, jobMark); isNote {
		return task.JobID(job)
	}
	return ""
}

func (r *record) hasJobNotes() bool {
	for _, e := range r.entries {
		if e.notedJob() != "" {
			return true
		}
	}
	return false
}

// latestJob returns the job that has or had the source of an entry, or "".
func (e *entry) latestJob() task.JobID { return cmp.Or(e.job, e.last.job) }

// maxUnusedNotes bounds the notes of jobs that no entry names. They let hasWorkOf recognise the files of such a job. When there are
// more, all are dropped.
const maxUnusedNotes = 100

func (r *record) dropUnusedNotes() {
	isUsed := map[task.JobID]bool{}
	for _, e := range r.entries {
		isUsed[e.latestJob()] = true
	}
	var unused []*entry
	for _, e := range r.entries {
		if job := e.notedJob(); job != "" && !isUsed[job] {
			unused = append(unused, e)
		}
	}
	if len(unused) <= maxUnusedNotes {
		return
	}
	for _, e := range unused {
		r.drop(*e)
	}
}

// noteJob lets later comparisons follow a job. work is that of one of its entries. A job that the ledger cannot describe is not followed.
func (r *pass) noteJob(ctx context.Context, job task.JobID, work string) {
	if _, exists := r.record.noteOf(job); exists || r.line.Ledger == nil {
		return
	}
	if inputs, err := r.line.jobInputs(ctx, job); err == nil {
		r.record.putNote(job, jobNote{work: withoutExtra(work), inputs: inputs})
	}
}

// jobInputs returns a digest of what any task of a job would get now, besides its item.
func (l *Line) jobInputs(ctx context.Context, job task.JobID) (string, error) {
	work, err := l.Ledger.Work(ctx, job)
	watched := task.Map(l.Watched, func(file File) Stamp {
		stamp, _ := StampOf(file.Path) // a file that is gone has none
		return stamp
	})
	return Digest(fmt.Sprint(work, watched)), err
}
