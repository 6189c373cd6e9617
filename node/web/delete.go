package web

import (
	"net/url"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// deleteQuestion is the page that says what is lost with a job.
type deleteQuestion struct {
	Job       apitype.JobView
	Results   *gallery
	Previous  *gallery // the results from before a retry
	Failed    *gallery // the files of failed and cancelled tasks
	Written   *gallery // what tasks without results have written
	Unfetched int      // how many of the results may exist only in the cluster
}

// askToDelete loads the page that asks before a job is deleted.
func askToDelete(v *visit) any {
	d := deleteQuestion{Job: v.askedJob()}
	switch {
	case v.err != nil:
		return nil
	case !v.Operator():
		v.err = task.NewProblem(task.ErrNotAllowed, "Only an operator or admin can delete a job.", "")
	case !d.Job.State.Final():
		v.err = task.NotFinished(d.Job.ID, d.Job.Name, d.Job.State)
	}
	all := listResults(v, d.Job.ID, url.Values{})
	d.Results = galleryOf(v, all, nil, nil)
	for _, r := range all {
		if !d.Job.Fetched && r.DeliveredTo == "" {
			d.Unfetched++
		}
	}
	count := func(set apitype.Aside) *gallery {
		query := set.Select(url.Values{})
		return galleryOf(v, listResults(v, d.Job.ID, query), nil, query)
	}
	if d.Job.HasResults {
		d.Previous = count(apitype.PreviousResults)
		d.Failed = count(apitype.FailedFiles)
	}
	if d.Job.Written != nil {
		d.Written = count(apitype.WrittenFiles)
	}
	v.Title = "Delete " + d.Job.Name + "?"
	return d
}
