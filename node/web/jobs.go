package web

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// jobsPerPage keeps a page small enough for a phone, even if no run is folded.
const jobsPerPage = 100

// button is a button that posts a form to Path.
type button struct {
	Path, Label string
	Asks        bool // it takes a second click, because it stops work
}

type jobsData struct {
	Query, State string
	Kept         []task.KV // the current filters, which the search form sends again as hidden fields
	Tabs         []tab
	Acts         []button // the bulk actions for all jobs of the list
	Jobs         []*jobRow
	Failures     []errorGroup
	MoreFailed   int    // the failed tasks that Failures leaves out
	Older        string // link to the next page
}

// tab is a link that filters a list by state, with the number of matching items.
type tab struct {
	Name, Link string
	Count      int
	Here       bool
}

// jobTabs lists the tabs of the jobs page, and the job states that each tab shows.
var jobTabs = []struct{ name, states string }{
	{"all", ""}, {"running", "running"}, {"waiting", "pending"}, {"failed", "failed,partial"}, {"succeeded", "succeeded"}, {"cancelled", "cancelled,expired"},
}

// failedShardsState selects the tab that lists failed shards instead of jobs. The word is in saved links, so it stays.
const failedShardsState = "dead"

// jobActs lists the bulk actions, each with the job states to which it applies.
var jobActs = []struct{ act, states, label string }{
	{"retry", "failed,partial", "Run the failed tasks of %d jobs again"},
	{"pause", "running,pending", "Pause %d unfinished jobs"},
	{"resume", "running,pending", "Resume the paused ones of %d unfinished jobs"},
	{"cancel", "running,pending", "Cancel %d unfinished jobs"},
}

func jobList(v *visit) any {
	d := jobsData{Query: strings.TrimSpace(v.query.Get("q")), State: v.query.Get("state")}
	filter := v.params("name", "queue", "label", "since")
	for _, name := range slices.Sorted(maps.Keys(filter)) {
		d.Kept = append(d.Kept, task.KV{Name: name, Value: filter.Get(name)})
	}
	if d.Query != "" {
		filter.Set("search", d.Query)
	}
	query := v.params("state", "after")
	maps.Copy(query, filter)
	query.Set("counts", "1")
	query.Set("limit", strconv.Itoa(jobsPerPage))
	if d.ShowsFailedShards() {
		query.Del("state")
	}
	jobs := v.listJobs(query)
	d.count(&jobs.JobList, filter)
	if d.ShowsFailedShards() {
		v.Title = "Failed tasks"
		d.loadFailures(v, filter, jobs.DeadShards)
		return d
	}
	d.Jobs = jobRows(jobs.Items, v.repairs(jobs.Items))
	if !query.Has("name") {
		addOmitted(d.Jobs, jobs.Folds)
		d.Jobs = foldRuns(d.Jobs, task.JobID(v.query.Get("open")))
		linkFolds(d.Jobs, v.query)
	}
	for _, row := range d.Jobs {
		label := againLabel(row.JobView)
		if label != "" && !v.isExec(&row.JobView) {
			row.Again = label
		}
	}
	if jobs.Next != "" {
		v.query.Del("open")
		v.query.Set("after", jobs.Next)
		d.Older = "/jobs?" + v.query.Encode()
	}
	return d
}

// searchAsQ returns a query with the parameter q in place of search. The addresses of pages have that name.
func searchAsQ(query url.Values) url.Values {
	query = query.Clone()
	if query.Has("search") {
		query.Set("q", query.Get("search"))
		query.Del("search")
	}
	return query
}

// listJobs gets a folded list of jobs. The list of one name has each job.
func (v *visit) listJobs(query url.Values) apitype.FoldList {
	if query.Has("name") {
		return apitype.FoldList{JobList: v.get(apitype.ListJobs.Where(query))}
	}
	return v.get(apitype.ListFolds.Where(query))
}

// linkFolds gives each fold the link to the same list with that fold opened or closed. A fold with more runs than the page has leads to the
// list of its name. Each list keeps the filter, and so its bulk actions.
func linkFolds(rows []*jobRow, list url.Values) {
	for _, r := range rows {
		query := url.Values{}
		maps.Copy(query, list)
		query.Del("open")
		named := query.Clone()
		named.Del("after")
		named.Set("name", r.Name)
		r.NameLink = withQuery("/jobs", named)
		switch {
		case r.Earlier == nil:
		case r.Earlier.IsOpen:
			r.Earlier.Link = withQuery("/jobs", query) + "#" + string(r.ID)
		case r.Earlier.IsCut:
			r.Earlier.Link = r.NameLink
		default:
			query.Set("open", string(r.ID))
			r.Earlier.Link = withQuery("/jobs", query) + "#" + string(r.ID)
		}
	}
}

// ShowsFailedShards reports whether the page lists failed shards instead of jobs.
func (d jobsData) ShowsFailedShards() bool { return d.State == failedShardsState }

// count builds the tabs and the bulk action buttons. Each button sends the number of jobs shown, and the API refuses the action if clearly
// more match by then.
func (d *jobsData) count(jobs *apitype.JobList, filter url.Values) {
	link := func(path string, filter url.Values, state string) string {
		query := maps.Clone(filter)
		if state != "" {
			query.Set("state", state)
		}
		return withQuery(path, query)
	}
	sum := func(states string, of string) (n int) {
		for state, count := range jobs.Counts {
			if has(states, string(state)) && has(of, string(state)) {
				n += count
			}
		}
		return n
	}
	for _, t := range jobTabs {
		d.Tabs = append(d.Tabs, tab{t.name, link("/jobs", searchAsQ(filter), t.states), sum(t.states, ""), t.states == d.State})
	}
	d.Tabs = append(d.Tabs, tab{"failed tasks", link("/jobs", searchAsQ(filter), failedShardsState), jobs.DeadShards, d.ShowsFailedShards()})
	d.Tabs = slices.DeleteFunc(d.Tabs, func(t tab) bool { return t.Count == 0 && !t.Here && t.Name != "all" })
	paused := slices.ContainsFunc(jobs.Items, func(j apitype.JobView) bool { return j.Paused })
	for _, a := range jobActs {
		if n := sum(a.states, d.State); n > 1 && (a.act != "resume" || paused) {
			states := slices.DeleteFunc(strings.Split(a.states, ","), func(state string) bool { return !has(d.State, state) })
			d.Acts = append(d.Acts, button{link("/jobs/"+a.act, filter, strings.Join(states, ",")) + "&expect=" + strconv.Itoa(n), fmt.Sprintf(a.label, n), a.act == "cancel"})
		}
	}
}

// has reports whether a list contains a state. An empty list matches every state.
func has(states, state string) bool {
	return states == "" || slices.Contains(strings.Split(states, ","), state)
}

// errorGroup has the failed shards of all jobs that failed with the same error.
type errorGroup struct {
	Error      string
	Count      int
	Groups     []apitype.DeadGroup
	Retry      string // the URL that retries these shards, except those for which that cannot help
	Retried    int    // how many shards it retries
	IsRepaired bool   // later runs have repaired all these jobs
}

// failuresPerPage is how many groups of failed shards the page shows.
const failuresPerPage = 40

// loadFailures gets the failed shards, of which the matching jobs have total. If they overflow the page, the names take turns.
func (d *jobsData) loadFailures(v *visit, filter url.Values, total int) {
	newest := apitype.ListDead.Where(filter).Set("limit", strconv.Itoa(failuresPerPage))
	groups := v.get(newest).Items
	isSearch := d.Query != "" || filter.Has("name")
	if len(groups) >= failuresPerPage && !isSearch {
		groups = v.get(newest.Set("turns", "1")).Items
	}
	filter.Set("dead", "1")
	jobs := v.listJobs(filter).Items
	d.MoreFailed = countOthers(total, groups)
	d.Failures = groupByError(groups)
	markRepaired(d.Failures, v.repairs(jobs))
}

func markRepaired(groups []errorGroup, repairs map[task.JobID]task.JobID) {
	for i, e := range groups {
		groups[i].IsRepaired = !slices.ContainsFunc(e.Groups, func(g apitype.DeadGroup) bool { return repairs[g.Job] == "" })
	}
}

func groupByError(groups []apitype.DeadGroup) (out []errorGroup) {
	for _, g := range groups {
		i := slices.IndexFunc(out, func(e errorGroup) bool { return e.Error == g.Error })
		if i < 0 {
			i = len(out)
			out = append(out, errorGroup{Error: g.Error, Retry: "/dead/retry?"})
		}
		e := &out[i]
		e.Count += g.Count
		e.Groups = append(e.Groups, g)
		if !g.NoRetry {
			e.Retry += url.Values{"of": {g.Target()}}.Encode() + "&"
			e.Retried += g.Count
		}
	}
	return out
}
