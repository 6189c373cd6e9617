package web

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"lanjobs/node/web/itemtable"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/wording"
)

// Limits that keep the table small. A job may have a million items, with a thousand columns or results each.
const (
	itemsPerPage  = 25
	shownColumns  = 10
	resultsPerRow = 2
	maxLine       = 160 // characters of a line of output
)

// itemTable is one page of the table that has a row for each item.
type itemTable struct {
	Title       string
	Columns     []string // the user's columns that the page shows; none if the items are not the rows of a table
	Answers     []string // the further columns that the page shows
	MoreColumns int
	HasResults  bool
	Groups      []*itemGroup
	Tabs        []tab
	Grid        *grid
	CSV         string // link to the whole table

	From, To, Count             int    // the rows of this page, from 1, and how many the tab has
	First, Previous, Next, Last string // links to other pages
}

// itemGroup is the rows of one shard. They share its time and its output.
type itemGroup struct {
	*apitype.ShardItems
	Link  string
	Rows  []itemRow
	Time  string
	Line  itemtable.Line
	Note  string
	Files fileCell // the results that belong to no single row

	Answers []string // a cell for each further column
}

// itemRow is what a row says of its own item.
type itemRow struct {
	Cells          []string // of the user's columns, or only the item
	State, Machine string
	Files          fileCell
	Original       int64 // the size of the video from which the result was made
}

// fileCell has the first few of some results.
type fileCell struct {
	Shown []*result
	More  int
	All   string // link to all results of the shard
}

// itemTabs lists the tabs of the table, and the states that each tab shows.
var itemTabs = []struct{ name, states string }{
	{"all", ""}, {"running", "assigned,running"}, {"waiting", "pending,backoff,waiting"}, {"failed", "failed"}, {"succeeded", "succeeded"},
	{"cancelled", "cancelled"}, {"skipped", "skipped"},
}

// tableStages returns the stages whose items the table has: the one that the user has chosen, or those that have a row for each video of
// a folder, or else the open one.
func (v *visit) tableStages(job *apitype.JobView) []string {
	chosen := v.query.Get("stage")
	switch {
	case v.err != nil:
		return nil
	case chosen == "" && job.Video != nil && job.Video.Videos > 1:
		return job.Video.Stages
	case chosen == "":
		return []string{openStage(job)}
	case stageOf(job, chosen) == nil:
		v.err = task.NewProblem(task.ErrNotFound, job.Name+" has no stage "+chosen+".", "")
	}
	return []string{chosen}
}

// openStage returns the first stage that is running or has failed, or else the last stage.
func openStage(j *apitype.JobView) string {
	for _, s := range j.Stages {
		if s.State == task.StageOpen.String() || s.State == task.StageFailed.String() {
			return s.Name
		}
	}
	return j.Stages[len(j.Stages)-1].Name
}

func stageOf(j *apitype.JobView, name string) *apitype.StageView {
	if i := slices.IndexFunc(j.Stages, func(s apitype.StageView) bool { return s.Name == name }); i >= 0 {
		return &j.Stages[i]
	}
	return nil
}

// loadTable gets the page of the table that the URL selects.
func loadTable(v *visit, job *apitype.JobView, stages []string) *itemTable {
	if v.err != nil {
		return nil
	}
	query := v.params("state", "after", "skip")
	query.Set("stage", strings.Join(stages, ","))
	query.Set("why", "1")
	query.Set("limit", strconv.Itoa(itemsPerPage))
	list := v.get(apitype.ListItems.At(job.ID).Where(query))
	if v.err != nil {
		return nil
	}
	file := &itemtable.Table{Columns: list.Columns, Headings: list.Headings, IsVideo: hasVideos(job, stages)}
	t := &itemTable{Title: tableTitle(job, stages), HasResults: job.HasResults, Columns: shownCells(file.ShownColumns())}
	t.MoreColumns = len(list.Columns) - len(t.Columns)
	lines := v.linesForPage(job.ID, list.Items)
	t.addGroups(job.ID, list.Items, lines)
	t.addAnswers(file, lines)
	t.omitRepeats(job)
	t.addLinks(job.ID, v.params("stage", "state"), &list)
	t.CSV = csvLink(job.ID, stages)
	if len(stages) == 1 && stageOf(job, stages[0]).Work().Total > itemsPerPage {
		t.Grid = gridOf(v, job.ID, stages[0])
	}
	return t
}

func tableTitle(job *apitype.JobView, stages []string) string {
	switch {
	case job.Video != nil && slices.Equal(stages, job.Video.Stages):
		return "Videos"
	case len(job.Stages) > 1:
		return "Items of " + stages[0]
	}
	return "Items"
}

// HasTabs reports whether a tab would show other rows than the page does.
func (t *itemTable) HasTabs() bool { return len(t.Tabs) > 2 || !t.Tabs[0].Here }

// Heading returns the heading of one of our columns. It differs from those of the user's columns.
func (t *itemTable) Heading(name string) string {
	if slices.Contains(slices.Concat(t.Columns, t.Answers), strings.ToLower(name)) {
		return name + " (lanjobs)"
	}
	return name
}

func (t *itemTable) addGroups(job task.JobID, shards []apitype.ShardItems, lines []itemtable.Line) {
	above := ""
	for i := range shards {
		s := &shards[i]
		g := &itemGroup{ShardItems: s, Link: shardLink(job, s.Stage, s.Shard), Time: shardTime(&s.ShardView), Line: lines[i], Files: fileCellOf(job, s, s.BatchResults)}
		g.Line.Text = clip.Middle(g.Line.Text, maxLine)
		g.Note = wording.JoinFacts(batchNote(s), noteBelow(above, &s.ShardView))
		above = shardNote(&s.ShardView)
		for _, item := range s.Rows {
			cells := shownCells(cellsOf(s, item, len(t.Columns)+t.MoreColumns))
			if item.Item == "" && len(t.Columns) == 0 {
				cells[0] = nameOf(&s.ShardView).String()
			}
			g.Rows = append(g.Rows, itemRow{cells, item.State, machineOf(s, item), fileCellOf(job, s, item.Results), item.OriginalBytes})
		}
		t.Groups = append(t.Groups, g)
	}
}

// omitRepeats shortens what the rows would say again: that a machine is silent, which the top of the page says, and why output is missing.
func (t *itemTable) omitRepeats(job *apitype.JobView) {
	told := map[string]bool{}
	for _, g := range t.Groups {
		isAbsent := slices.ContainsFunc(job.Absent, func(a apitype.Absence) bool { return a.Node == g.Node })
		if isAbsent && g.LeaseSeconds != nil {
			g.Note = wording.JoinFacts(batchNote(g.ShardItems), "held up")
		}
		flaw := g.Line.Flaw
		if flaw != "" && g.Line.Text == "" && (isAbsent || told[flaw]) {
			g.Line.Flaw = "output not available"
		}
		told[flaw] = true
	}
}

// addAnswers adds the further columns that the CSV file has for the rows of this page. A last line that stands in them as a whole is not
// shown again.
func (t *itemTable) addAnswers(file *itemtable.Table, lines []itemtable.Line) {
	rows := make([]itemtable.Row, len(t.Groups))
	for i, g := range t.Groups {
		rows[i] = itemtable.Row{Line: lines[i], Outputs: g.Outputs, IsShared: sharesOutput(g.ShardItems)}
	}
	names, cells := file.Answers(rows)
	t.Answers = shownCells(names)
	t.MoreColumns += len(names) - len(t.Answers)
	for i, g := range t.Groups {
		g.Answers = shownCells(cells[i])
		isInColumns := lines[i].IsAnswer() && !rows[i].IsShared && slices.Equal(g.Answers, cells[i])
		if isInColumns {
			g.Line.Text = ""
		}
	}
}

// shownCells cuts a row to what a page has room for.
func shownCells(cells []string) []string {
	return task.Map(first(cells, shownColumns), func(cell string) string { return clip.Middle(cell, maxItem) })
}

// HasLines reports whether a row has something for the column of the last line.
func (t *itemTable) HasLines() bool {
	return slices.ContainsFunc(t.Groups, func(g *itemGroup) bool { return g.Line != itemtable.Line{} || g.Note != "" })
}

// cellsOf returns an item's cell for each of so many columns. Without columns, it returns the item as one cell.
func cellsOf(s *apitype.ShardItems, item apitype.ItemView, columns int) []string {
	if columns == 0 && item.Item == "" {
		name := nameOf(&s.ShardView)
		return []string{cmp.Or(name.Item, name.Ref)} // programs read this in the CSV file
	}
	cells := task.SplitRow(item.Item)
	if len(cells) == columns && columns > 0 {
		return cells
	}
	cells = make([]string, max(columns, 1))
	cells[0] = item.Item
	return cells
}

// machineOf returns the machine that has worked on an item, or the only one that may.
func machineOf(s *apitype.ShardItems, item apitype.ItemView) string {
	if item.State == task.ShardPending.String() { // its batch may be running, but can still give the item away
		return s.PinnedName
	}
	return cmp.Or(s.NodeName, s.PinnedName)
}

func fileCellOf(job task.JobID, s *apitype.ShardItems, files []task.File) fileCell {
	shown := first(files, resultsPerRow)
	query := url.Values{"stage": {s.Stage}, "shards": {strconv.Itoa(s.Shard)}}
	return fileCell{More: len(files) - len(shown), All: withQuery("/jobs/"+string(job)+"/results", query), Shown: task.Map(shown, func(f task.File) *result {
		return &result{File: f, Stage: s.Stage, Shard: s.Shard, Job: job}
	})}
}

// addLinks adds the tabs and the links to other pages. chosen has the stage and the states in the page's URL.
func (t *itemTable) addLinks(job task.JobID, chosen url.Values, list *apitype.ItemList) {
	here, states := "/jobs/"+string(job), chosen.Get("state")
	link := func(states, name, value string) string {
		query := url.Values{"stage": chosen["stage"]}
		if states != "" {
			query.Set("state", states)
		}
		if name != "" {
			query.Set(name, value)
		}
		return withQuery(here, query) + "#shards"
	}
	count := func(states string) (sum int) {
		for state, n := range list.States {
			if has(states, state) {
				sum += n
			}
		}
		return sum
	}
	for _, it := range itemTabs {
		if n := count(it.states); n > 0 || it.states == "" || it.states == states {
			t.Tabs = append(t.Tabs, tab{it.name, link(it.states, "", ""), n, it.states == states})
		}
	}
	t.Count = count(states)
	t.From, t.To = list.Earlier+1, list.Earlier
	for _, s := range list.Items {
		t.To += len(s.Rows)
	}
	if list.Earlier > 0 {
		t.First = link(states, "", "")
		t.Previous = link(states, "skip", strconv.Itoa(max(list.Earlier-itemsPerPage, 0)))
	}
	if list.Next != "" {
		t.Next = link(states, "after", list.Next)
		t.Last = link(states, "skip", strconv.Itoa(max((t.Count-1)/itemsPerPage*itemsPerPage, t.To)))
	}
}

// batchNote says that a row's time and output are those of several items, or returns "".
func batchNote(s *apitype.ShardItems) string {
	if s.Batch == nil || s.Batch.Items < 2 || s.Range != nil {
		return ""
	}
	return fmt.Sprintf("batch of %d items", s.Batch.Items)
}
