package web

import (
	"cmp"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"lanjobs/node/web/thumbnail"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// How many results the page of a shard shows, and how many a page of their own.
const (
	fewResults     = 12
	resultsPerPage = 60
)

// result is a file that a shard has left.
type result struct {
	apitype.ResultView
	Job   task.JobID
	Aside apitype.Aside // set for a file that is no present result
	From  shardName
	order string
}

// Base returns the file's name without its folders.
func (r *result) Base() string { return path.Base(r.Name) }

// Origin says what kind of file this is, or returns "" for a present result.
func (r *result) Origin() string {
	switch r.Aside {
	case apitype.PreviousResults:
		return "an earlier version, from before a retry"
	case apitype.FailedFiles:
		return "left by an attempt that has not succeeded"
	case apitype.WrittenFiles:
		return "written outside any results"
	}
	return ""
}

// IsPicture reports whether a thumbnail of the file is worth a try.
func (r *result) IsPicture() bool { return thumbnail.Likely(r.Name, r.Size) }

// link returns a URL about this file. The name is in the query, because browsers and proxies change odd paths.
func (r *result) link(what string) string {
	query := r.Aside.Select(url.Values{"name": {r.Name}})
	return shardLink(r.Job, r.Stage, r.Shard) + "/file" + what + "?" + query.Encode()
}

// Page returns the URL of the page that shows the file as a large picture.
func (r *result) Page() string { return r.link("") }

// Download returns the URL of the file itself.
func (r *result) Download() string { return r.link("/download") }

// Picture returns the URL of a thumbnail. It has a part of the file's sum, so browsers may keep the picture.
func (r *result) Picture() string { return r.link("/picture") + fmt.Sprintf("&v=%.12s", r.Sum) }

// listResults returns the results that a query selects, in the order of their names. A result that several shards have left appears once.
// The cluster keeps at most task.MaxFiles for a stage.
func listResults(v *visit, job task.JobID, query url.Values) []*result {
	return sortResults(v.get(apitype.ListResults.At(job).Where(query)).Items, job, query)
}

// sortResults converts the API's answer to a query for listResults.
func sortResults(list []apitype.ResultView, job task.JobID, query url.Values) []*result {
	all := task.Map(list, func(r apitype.ResultView) *result {
		return &result{ResultView: r, Job: job, Aside: apitype.AsideIn(query), order: naturalOrder(r.Name)}
	})
	slices.SortFunc(all, func(a, b *result) int {
		return cmp.Or(strings.Compare(a.order, b.order), strings.Compare(a.Name, b.Name), strings.Compare(a.Stage, b.Stage), a.Shard-b.Shard)
	})
	return slices.CompactFunc(all, func(a, b *result) bool { return a.Aside == "" && a.Name == b.Name && a.Sum == b.Sum })
}

// naturalOrder returns a key by which frame9 sorts before frame10: each number begins with its length.
func naturalOrder(name string) string {
	var key strings.Builder
	for name = strings.ToLower(name); ; {
		start := strings.IndexAny(name, "0123456789")
		if start < 0 {
			return key.String() + name
		}
		rest := strings.TrimLeft(name[start:], "0123456789")
		number := strings.TrimLeft(name[start:len(name)-len(rest)], "0")
		key.WriteString(name[:start] + "0" + string(rune(len(number))) + number)
		name = rest
	}
}

// gallery is a part of a list of results.
type gallery struct {
	Pictures, Files []*result
	Count           int    // of the whole list
	Size            int64  // of the whole list
	All, Zip        string // links to the whole list, and to an archive of it
}

// Shown returns how many results the gallery shows.
func (g *gallery) Shown() int { return len(g.Pictures) + len(g.Files) }

// galleryOf shows some of the results that a query has found. It returns nil if there are none.
func galleryOf(v *visit, all, shown []*result, query url.Values) *gallery {
	if len(all) == 0 {
		return nil
	}
	base := "/jobs/" + string(all[0].Job) + "/results"
	g := &gallery{Count: len(all), All: withQuery(base, query), Zip: withQuery(base+"/download", query)}
	for _, r := range all {
		g.Size += r.Size
	}
	g.Pictures, g.Files = partition(shown, (*result).IsPicture)
	for i, name := range v.names(task.Map(g.Files, func(r *result) shardRef { return shardRef{r.Job, r.Stage, r.Shard} })) {
		g.Files[i].From = name
	}
	return g
}

// someFiles shows the first few of the files that a query selects. It returns nil if there are none.
func someFiles(v *visit, job task.JobID, query url.Values) *gallery {
	all := listResults(v, job, query)
	return galleryOf(v, all, first(all, fewResults), query)
}

// resultsQuery returns the parameters by which a URL selects results.
func (v *visit) resultsQuery() url.Values {
	return apitype.AsideIn(v.query).Select(v.params("stage", "shards"))
}

type resultsData struct {
	Job            apitype.JobView
	Gallery        *gallery
	Aside          apitype.Aside
	Command        string // fetches the files
	Page, Pages    int
	Previous, Next string
	Last           string
}

// jobResults loads one page of all results of a job.
func jobResults(v *visit) any {
	query := v.resultsQuery()
	d := resultsData{Job: v.askedJob(), Aside: apitype.AsideIn(query)}
	d.Command = getCommand(d.Job.ID, d.Aside)
	all := listResults(v, d.Job.ID, query)
	page, err := strconv.Atoi(cmp.Or(v.query.Get("page"), "1"))
	if err != nil || page < 1 {
		v.err = cmp.Or[error](v.err, task.NewProblem(task.ErrInvalid, "There is no page "+v.query.Get("page")+" of results.", ""))
		return nil
	}
	d.Pages = max((len(all)+resultsPerPage-1)/resultsPerPage, 1)
	d.Page = min(page, d.Pages) // a retry may have shortened the list
	d.Gallery = galleryOf(v, all, first(all[(d.Page-1)*resultsPerPage:], resultsPerPage), query)
	link := func(page int) string {
		query.Set("page", strconv.Itoa(page))
		return withQuery("/jobs/"+string(d.Job.ID)+"/results", query)
	}
	if d.Page > 1 {
		d.Previous = link(d.Page - 1)
	}
	if d.Page < d.Pages {
		d.Next, d.Last = link(d.Page+1), link(d.Pages)
	}
	v.Title = "Results of " + d.Job.Name
	return d
}

type pictureData struct {
	Job                  apitype.JobView
	File, Previous, Next *result
	Place, Count         int // among the pictures of the stage
}

// onePicture loads the page that shows a result as a large picture, with links to its neighbours.
func onePicture(v *visit) any {
	d := pictureData{Job: v.askedJob()}
	query := v.resultsQuery()
	query.Set("stage", v.r.PathValue("stage"))
	if apitype.AsideIn(query) != "" { // several shards may have different files of one name there
		query.Set("shards", v.r.PathValue("shard"))
	}
	shard := v.askedShard()
	pictures, _ := partition(listResults(v, d.Job.ID, query), (*result).IsPicture)
	i := slices.IndexFunc(pictures, func(r *result) bool { return r.Name == v.query.Get("name") })
	if i < 0 {
		v.err = cmp.Or[error](v.err, task.NewProblem(task.ErrNotFound, d.Job.Name+" has no image "+task.ShowFile(v.query.Get("name"))+".", ""))
		return nil
	}
	d.File = pictures[i]
	d.Place = i + 1
	d.Count = len(pictures)
	d.File.From = nameOf(&shard)
	if i > 0 {
		d.Previous = pictures[i-1]
	}
	if i+1 < len(pictures) {
		d.Next = pictures[i+1]
	}
	v.Title = d.File.Base()
	return d
}

// withQuery returns a path with a query, which may be empty.
func withQuery(path string, query url.Values) string {
	return strings.TrimSuffix(path+"?"+query.Encode(), "?")
}
