package web

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// This file has the retry buttons. Each goes through mayRetry, so it says the same as lanjobs retry before it acts.

const (
	jobAgain    = "The tasks that did not succeed are retried."
	shardsAgain = "These tasks run again."
	taskAgain   = "The task runs again."
)

// retry is one request that a retry button makes.
type retry struct {
	job  string
	body apitype.RetryBody
}

// retryQuestion is the page that says what some retries would repeat.
type retryQuestion struct {
	Action string // the URL of the form that has led here
	Jobs   []retryNotes
	// IfKept has the notes of the same retries if they keep finished shards. It is empty if none can.
	IfKept []retryNotes
	// IsRepeated is true if the user has answered before, but the retries would now do something else.
	IsRepeated bool
}

// Digest identifies what the question says. Its forms send it back with the answer.
func (q retryQuestion) Digest() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q", q.Jobs, q.IfKept))
	return hex.EncodeToString(sum[:])
}

// retryNotes is what the retries of one job would do.
type retryNotes struct {
	ID    task.JobID
	Name  string
	Notes []string
}

// keepsFinished reports whether the user has chosen to keep finished shards.
func (v *visit) keepsFinished() bool { return v.r.PostForm.Get("answer") == "keep" }

// hasAnswered reports whether the request comes from the question before a retry.
func (v *visit) hasAnswered() bool { return v.r.PostForm.Has("answer") }

// mayRetry reports whether a form may send its retries. If they would repeat finished work, and the user has not agreed to just that, it
// shows the question instead. More work may have finished while an earlier question was open.
func (v *visit) mayRetry(retries []retry) bool {
	notes, canKeep := v.previewRetries(retries, false)
	if len(notes) == 0 {
		return v.err == nil
	}
	question := retryQuestion{Action: v.Here, Jobs: notes, IsRepeated: v.hasAnswered()}
	if canKeep {
		question.IfKept, _ = v.previewRetries(retries, true)
	}
	answered := v.r.PostForm.Get("question") // empty in the forms of releases before 0.12.0
	hasChanged := answered != "" && answered != question.Digest()
	if v.hasAnswered() && !hasChanged {
		return v.err == nil
	}
	v.loadFrame("Jobs")
	if v.err == nil {
		v.Title = "Run again?"
		v.Here = v.formPage()
		v.Data = question
		v.render(http.StatusOK, "retry")
	}
	return false
}

// previewRetries returns the notes of each job that has any, and reports whether a retry could keep finished shards.
func (v *visit) previewRetries(retries []retry, keep bool) (all []retryNotes, canKeep bool) {
	for _, r := range retries {
		r.body.KeepFinished = keep
		preview := v.get(apitype.PreviewRetry.At(r.job).With(r.body))
		mayDiscardUnasked := r.body.All && !v.hasAnswered() // if the retry came through after all
		if errors.Is(v.err, task.ErrConflict) && !mayDiscardUnasked {
			v.err = nil // if something stands in its way, the retry itself says so
		}
		notes := preview.Notes
		if preview.Discarded != nil {
			notes = slices.Insert(notes, 0, "It discards the result of "+groupName(preview.Discarded)+", which has succeeded.")
		}
		if len(notes) == 0 {
			continue
		}
		canKeep = canKeep || preview.Keepable > 0
		all = addNotes(all, v.get(apitype.GetJob.At(r.job)), notes)
	}
	return all, canKeep
}

// addNotes adds notes to the entry of their job, except those that it has.
func addNotes(all []retryNotes, job apitype.JobView, notes []string) []retryNotes {
	i := slices.IndexFunc(all, func(n retryNotes) bool { return n.ID == job.ID })
	if i < 0 {
		return append(all, retryNotes{job.ID, job.Name, notes})
	}
	for _, note := range notes {
		if !slices.Contains(all[i].Notes, note) {
			all[i].Notes = append(all[i].Notes, note)
		}
	}
	return all
}

// retryJob retries all of a job that has failed or was cancelled.
func retryJob(v *visit) {
	v.sendRetries([]retry{{v.r.PathValue("ref"), apitype.RetryBody{Dead: true}}}, jobAgain)
}

// rerunTask runs a task again that has succeeded.
func rerunTask(v *visit) {
	v.loadFrame("Jobs")
	t := v.taskToChange("run a task again", task.RerunByNumber)
	if !t.Runs() { // the ledger leaves a running task alone, and knows a second click from a new request
		v.refuseLaterAttempt(t)
	}
	if v.err != nil {
		return
	}
	body := apitype.RetryBody{Stage: t.Shard.Stage, Shards: t.number(), All: true}
	v.sendRetries([]retry{{string(t.Job.ID), body}}, taskAgain)
}

// retryFailed retries groups of failed shards. Each query parameter "of" names a group as JOB/STAGE/SHARDS.
func retryFailed(v *visit) {
	var retries []retry
	for _, of := range v.query["of"] {
		parts := append(strings.SplitN(of, "/", 3), "", "")
		shards, err := task.ParseRanges(parts[2])
		if parts[2] != "" && err != nil {
			v.err = task.NewProblem(task.ErrInvalid, err.Error(), "")
			return
		}
		retries = append(retries, retry{parts[0], apitype.RetryBody{Stage: parts[1], Shards: shards, Dead: true}})
	}
	v.sendRetries(retries, shardsAgain)
}

func (v *visit) sendRetries(retries []retry, confirmation string) {
	if !v.mayRetry(retries) {
		return
	}
	retried := map[string]bool{}
	for _, r := range retries {
		r.body.KeepFinished = v.keepsFinished()
		v.send(apitype.RetryJob.At(r.job).With(r.body), "")
		if retried[r.job] && errors.Is(v.err, task.ErrConflict) {
			// The retry of an earlier stage has usually reset this stage too. If not, the page lists its shards again.
			v.err, confirmation = nil, ""
		}
		if v.err != nil {
			return
		}
		retried[r.job] = true
	}
	v.back(confirmation)
}

// retryAll retries the failed shards of all jobs of a list.
func retryAll(v *visit) {
	filter := v.bulkFilter()
	if !v.mayRetry(v.retriesWithStages(filter)) {
		return
	}
	if v.keepsFinished() {
		filter.Set("keep_finished", "1")
	}
	v.sendToAll(apitype.RetryJobs, filter)
}

// retriesWithStages returns the retries of a bulk action that could repeat something: those of jobs with several stages.
func (v *visit) retriesWithStages(filter url.Values) (retries []retry) {
	query := maps.Clone(filter)
	query.Del("expect")
	for {
		jobs := v.get(apitype.ListJobs.Where(query))
		for _, j := range jobs.Items {
			if len(j.Stages) > 1 && j.Shards.Failed > 0 {
				retries = append(retries, retry{job: string(j.ID)})
			}
		}
		if jobs.Next == "" {
			return retries
		}
		query.Set("after", jobs.Next)
	}
}
