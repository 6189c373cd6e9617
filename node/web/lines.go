package web

import (
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/clip"
)

// line is what the runs of one command line, job file or schedule have in common. Viewers get no commands, so for them the lines of a
// person with one name are one.
type line struct {
	name, values string
	schedule     string
	by, command  string // empty for a schedule, which stays the same when it is edited or triggered
}

func lineOf(j *apitype.JobView) line {
	l := line{name: j.Name, values: strings.Join(givenValues(*j), " "), schedule: j.Schedule}
	if j.Schedule == "" {
		l.by = j.By
		l.command = j.Command
	}
	return l
}

// jobRow is a job in a list.
type jobRow struct {
	apitype.JobView
	Gist       string     // distinguishes it from other lines of its name
	RepairedBy task.JobID // the later run that has succeeded at the same work
	Again      string     // the label of its retry button, if it has one
	IsEarlier  bool       // it stands below a newer run of its line
	Earlier    *fold      // set in the first row of a line that has earlier finished runs

	Omitted  apitype.Omitted // the runs of its line that the API has left out
	Similar  apitype.Omitted // the same for other lines of its name
	NameLink string          // leads to all jobs of its name
}

// fold counts the finished runs of a line besides its newest run.
type fold struct {
	Runs     int
	Failed   int // without those that are repaired
	Repaired int
	IsOpen   bool
	IsCut    bool   // the page lacks some of the runs
	Link     string // opens or closes the fold
}

// jobRows returns a row for each job, in the same order.
func jobRows(jobs []apitype.JobView, repairs map[task.JobID]task.JobID) []*jobRow {
	rows := make([]*jobRow, len(jobs))
	for i, j := range jobs {
		rows[i] = &jobRow{JobView: j, Gist: gistOf(j, jobs), RepairedBy: repairs[j.ID]}
	}
	return rows
}

// addOmitted tells the rows what the API has left out.
func addOmitted(rows []*jobRow, folds []apitype.Fold) {
	byJob := map[task.JobID]apitype.Fold{}
	for _, f := range folds {
		byJob[f.Job] = f
	}
	for _, r := range rows {
		r.Omitted = byJob[r.ID].Earlier
		r.Similar = byJob[r.ID].Similar
	}
}

// foldRuns puts the runs of each line together, below the newest one. It leaves out the earlier runs that have ended, except in the line
// of the job open. rows has the newest job first. The lines with a running job come first, and then those with a waiting one.
func foldRuns(rows []*jobRow, open task.JobID) (shown []*jobRow) {
	var lines []line
	runs := map[line][]*jobRow{}
	for _, r := range rows {
		l := lineOf(&r.JobView)
		if runs[l] == nil {
			lines = append(lines, l)
		}
		runs[l] = append(runs[l], r)
	}
	slices.SortStableFunc(lines, func(a, b line) int { return urgency(runs[b]) - urgency(runs[a]) })
	for _, l := range lines {
		shown = append(shown, foldLine(runs[l], open)...)
	}
	return shown
}

func urgency(runs []*jobRow) (highest int) {
	ascending := []task.JobState{task.JobPending, task.JobRunning}
	for _, r := range runs {
		highest = max(highest, 1+slices.Index(ascending, r.State))
	}
	return highest
}

func foldLine(runs []*jobRow, open task.JobID) []*jobRow {
	newest := runs[0]
	for _, r := range runs[1:] { // the API distinguishes long commands that a page shows as one
		newest.Omitted.Add(r.Omitted)
		newest.Similar.Add(r.Similar)
	}
	omitted := newest.Omitted
	earlier := &fold{Runs: omitted.Jobs, Failed: omitted.Failed, Repaired: omitted.Repaired, IsCut: omitted.Jobs > 0}
	earlier.IsOpen = slices.ContainsFunc(runs, func(r *jobRow) bool { return r.ID == open })
	shown := []*jobRow{newest}
	for _, r := range runs[1:] {
		r.IsEarlier = true
		if r.State.Final() {
			earlier.count(r)
		}
		if earlier.IsOpen || !r.State.Final() {
			shown = append(shown, r)
		}
	}
	if earlier.Runs > 0 {
		newest.Earlier = earlier
	}
	return shown
}

func (f *fold) count(r *jobRow) {
	f.Runs++
	switch {
	case r.RepairedBy != "":
		f.Repaired++
	case hasFailed(&r.JobView):
		f.Failed++
	}
}

// gistOf returns what a list shows beside the name of a job, because many jobs are called film or sh. A long text loses its middle, unless
// the job would then look like another one of the list.
func gistOf(j apitype.JobView, list []apitype.JobView) string {
	whole := wholeGist(j)
	short := clip.Middle(whole, maxItem)
	if short == whole {
		return whole
	}
	var differences []int
	for _, other := range list {
		if other.Name != j.Name {
			continue
		}
		text := wholeGist(other)
		if text != whole && clip.Middle(text, maxItem) == short {
			differences = append(differences, sharedStart(whole, text))
		}
	}
	if len(differences) == 0 {
		return short
	}
	return around(whole, slices.Max(differences))
}

// wholeGist returns the values of a job, or else its command without the job's name.
func wholeGist(j apitype.JobView) string {
	values := givenValues(j)
	if len(values) > 0 {
		return strings.Join(values, " ")
	}
	return strings.TrimSpace(strings.TrimPrefix(commandOf(j)+" ", j.Name+" "))
}

// sharedStart returns with how many equal characters two texts begin.
func sharedStart(a, b string) (n int) {
	x, y := []rune(a), []rune(b)
	for n < min(len(x), len(y)) && x[n] == y[n] {
		n++
	}
	return n
}

// around shortens a text to its beginning, and what stands around one of its characters.
func around(text string, at int) string {
	const head, lead = maxItem / 3, maxItem / 6
	if at <= head+lead {
		return clip.End(text, maxItem)
	}
	runes := []rune(text)
	return clip.End(string(runes[:head])+clip.Ellipsis+string(runes[at-lead:]), maxItem)
}
