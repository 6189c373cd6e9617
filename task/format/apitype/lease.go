package apitype

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/wording"
)

// LeaseView describes a shard that is currently leased to a machine.
type LeaseView struct {
	Job     task.JobID `json:"job"`
	JobName string     `json:"job_name"`
	ShardView
	By             string   `json:"submitted_by,omitempty"`
	Schedule       string   `json:"schedule,omitempty"`        // the schedule that started the job, or its launcher
	ElapsedSeconds *float64 `json:"elapsed_seconds,omitempty"` // time since the machine got the attempt
	Queued         bool     `json:"queued,omitempty"`          // the machine got the attempt ahead of time, and has no slot for it yet
	// IfYielded is what the attempt can expect if a person takes the machine now: release, freeze or finish.
	IfYielded task.OnYield `json:"if_yielded,omitempty"`
}

// Ref returns the name of the shard within its job, such as main/3.
func (s *ShardView) Ref() string { return s.Stage + "/" + strconv.Itoa(s.Shard) }

// Subject returns what a shard works on: its item, cut to maxItem characters, or its numbers. It returns "" if the shard has neither.
func (s *ShardView) Subject(maxItem int) string {
	item := clip.Middle(s.Item, maxItem)
	b := s.Batch
	r := s.Range
	isBatch := b != nil && b.Items > 1
	isUnderWay := isBatch && b.Done != 0 && b.Done != b.Items // Item is the current one then
	switch {
	case item != "" && isBatch && !isUnderWay:
		return fmt.Sprintf("%s and %d more", item, b.Items-1)
	case item != "" || r == nil:
		return item
	case r.Len() == 1:
		return strconv.FormatInt(r.Start, 10)
	case r.Len() > 1:
		return fmt.Sprintf("%d–%d", r.Start, r.End-1)
	}
	return ""
}

// Headway returns how far a shard is, by its finished items and as its task has said.
func (s *ShardView) Headway() string {
	b := s.Batch
	if b == nil || b.Done == 0 || b.Done >= b.Items {
		return s.Progress
	}
	return joinTexts(" · ", fmt.Sprintf("%d of %d done", b.Done, b.Items), s.Progress)
}

// TaskRow is a row of the table that lanjobs ps, lanjobs node show and a machine's page share.
type TaskRow struct {
	Node     string
	Job      task.JobID
	JobName  string
	Shard    string // such as main/3; "" in the row that counts the queued tasks of a job
	Item     string // what the task works on, or else its Shard
	State    string
	Attempt  string
	By       string
	Elapsed  string
	Progress string    // also why the task makes none
	Live     *LiveView // may be nil
}

// TaskRows returns a row for each task, with items of at most maxItem characters. The queued tasks of a job on a machine share one row.
// They may be hundreds, and each is there for a fraction of a second.
func TaskRows(leases []LeaseView, maxItem int) (rows []TaskRow) {
	type place struct {
		node task.NodeID
		job  task.JobID
	}
	queued := map[place]int{}
	for _, l := range leases {
		if l.Queued {
			queued[place{l.Node, l.Job}]++
		}
	}
	for _, l := range leases {
		at := place{l.Node, l.Job}
		switch {
		case !l.Queued:
			rows = append(rows, l.row(maxItem))
		case queued[at] > 0:
			rows = append(rows, TaskRow{Node: l.NodeName, Job: l.Job, JobName: l.JobName, Item: "-", State: "waiting", Attempt: "-", By: l.submitter(), Elapsed: "-",
				Progress: wording.Plural(queued[at], "task waits", "tasks wait") + " for a slot"})
			delete(queued, at)
		}
	}
	return rows
}

func (l *LeaseView) row(maxItem int) TaskRow {
	row := TaskRow{Node: l.NodeName, Job: l.Job, JobName: l.JobName, Shard: l.Ref(), Item: cmp.Or(l.Subject(maxItem), l.Ref()), State: l.State,
		Attempt: strconv.Itoa(l.Attempt), By: l.submitter(), Elapsed: "-", Live: l.Live}
	if l.ElapsedSeconds != nil {
		row.Elapsed = duration.Long(*l.ElapsedSeconds)
	}
	why := l.Why
	if l.FrozenSeconds != nil {
		row.State = "frozen"
		why = cmp.Or(why, "is frozen")
	}
	if why == "" && l.Progress == "" && l.Live != nil { // otherwise it would look like a task that hangs
		why = l.Live.PhaseText()
	}
	if why == l.Progress { // as while the task waits for disk space
		why = ""
	}
	row.Progress = joinTexts("; ", l.Headway(), why)
	return row
}

// submitter says for whom a task runs.
func (l *LeaseView) submitter() string {
	if l.Schedule != "" {
		return joinTexts(" ", l.By, "(schedule)")
	}
	return cmp.Or(l.By, "-")
}

// joinTexts joins those texts that are not empty.
func joinTexts(separator string, texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), separator)
}
