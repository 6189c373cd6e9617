package view

import (
	"cmp"
	"iter"
	"path"
	"slices"
	"strings"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/recipe"
)

// ItemPlace is where an item stands in a job: the index of its stage, and its position there, from 0.
type ItemPlace struct {
	Stage    int
	Position int64
}

// ItemQuery selects a page of a job's items.
type ItemQuery struct {
	Stages []int     // sorted
	States []string  // none for all
	After  ItemPlace // the page begins after this item,
	Skip   int64     // and after so many matching ones
	Limit  int
	Bytes  int // the page ends early when it has about this size
}

// Items fills a list with a page of items. If more follow, it returns the place of the page's last item. It reads each shard of the
// selected stages, and describes only those of the page.
func (v *View) Items(j *fsm.Job, q ItemQuery, list *apitype.ItemList) (last *ItemPlace) {
	page := itemPage{v: v, j: j, q: q, list: list}
	list.States = map[string]int{}
	if len(q.Stages) == 1 {
		stage := &j.Spec.Stages[q.Stages[0]]
		list.Columns, list.Headings = slices.Clone(stage.Columns), slices.Clone(stage.Headings)
	}
	for _, i := range q.Stages {
		for s := range itemStretches(j, i) {
			state := s.state.String()
			if sh := j.Stages[i].At(s.shard); s.state == sh.State {
				state = v.ShardState(j, i, sh)
			}
			list.States[state] += int(s.end - s.start)
			matches := len(q.States) == 0 || slices.Contains(q.States, state)
			if matches && !page.overflows {
				page.add(i, s, state)
			}
		}
	}
	if !page.overflows {
		return nil
	}
	return &page.last
}

// itemStretches yields the items of a stage in the order of their positions. A shard of a range is one item, because it may have 2^53
// numbers.
func itemStretches(j *fsm.Job, i int) iter.Seq[stretch] {
	all := stretches(j, i)
	if spec := &j.Spec.Stages[i]; spec.Size == 0 {
		all = wholeShards(j, i)
	}
	if j.Span(i) == nil && len(j.Stages[i].Places) == 0 {
		return all
	}
	previous := int64(0)
	for s := range all {
		if s.start < previous { // a shard was divided, or a retry has added one
			return slices.Values(slices.SortedFunc(all, func(a, b stretch) int { return cmp.Compare(a.start, b.start) }))
		}
		previous = s.start
	}
	return all
}

// wholeShards yields a stretch of one position for each shard of a stage.
func wholeShards(j *fsm.Job, i int) iter.Seq[stretch] {
	st, first := &j.Stages[i], int64(0)
	if span := j.Span(i); span != nil {
		first = span.Start
	}
	return func(yield func(stretch) bool) {
		for k := range st.Len() {
			position := j.Place(i, k) - first
			if !yield(stretch{position, position + 1, k, st.At(k).State}) {
				return
			}
		}
	}
}

// itemPage collects the items of one page.
type itemPage struct {
	v    *View
	j    *fsm.Job
	q    ItemQuery
	list *apitype.ItemList

	rows, bytes int
	last        ItemPlace
	overflows   bool                  // a matching item follows the page
	results     map[int64][]task.File // of the last shard of the page, by the position of their item
}

// add adds those items of a stretch that belong to the page.
func (p *itemPage) add(i int, s stretch, state string) {
	start := s.start
	if i < p.q.After.Stage {
		start = s.end
	} else if i == p.q.After.Stage {
		start = max(start, min(p.q.After.Position, s.end-1)+1)
	}
	skipped := min(p.q.Skip, s.end-start)
	p.q.Skip -= skipped
	start += skipped
	p.list.Earlier += int(start - s.start)
	for position := start; position < s.end; position++ {
		if p.rows >= p.q.Limit || p.bytes > p.q.Bytes {
			p.overflows = true
			return
		}
		p.addRow(ItemPlace{i, position}, s.shard, state)
	}
}

func (p *itemPage) addRow(at ItemPlace, k int, state string) {
	if p.rows == 0 || p.last.Stage != at.Stage || p.lastShard().Shard != k {
		p.addShard(at, k)
	}
	shard := p.lastShard()
	row := apitype.ItemView{Item: shard.Item, State: state, Results: p.results[at.Position]}
	switch st := &p.j.Spec.Stages[at.Stage]; {
	case st.Size > 0:
		row.Item = p.j.ItemAt(at.Stage, at.Position)
	case recipe.DeliversVideos(st):
		row.Item = task.WithoutParamsDir(cmp.Or(row.Item, recipe.Original(&p.j.Spec.Spec, st, k).Name))
		row.OriginalBytes, _ = videoSizes(p.j, at.Stage, k)
	}
	shard.Rows = append(shard.Rows, row)
	p.rows++
	p.bytes += 50 + len(row.Item) + filesSize(row.Results)
	p.last = at
}

func (p *itemPage) lastShard() *apitype.ShardItems { return &p.list.Items[len(p.list.Items)-1] }

func (p *itemPage) addShard(at ItemPlace, k int) {
	shard := apitype.ShardItems{ShardView: p.v.ShardView(p.j, at.Stage, k, true)}
	shard.History = shard.History[max(len(shard.History)-1, 0):]
	files := slices.Clone(task.OnlyFiles(p.j.Shard(at.Stage, k).Accepted()))
	isBatch := p.j.Spec.Stages[at.Stage].Size > 0 && shard.Batch.Items > 1
	if b := shard.Batch; isBatch && len(files) > 0 {
		p.results, shard.BatchResults = resultsByItem(files, p.j.Items(at.Stage)[b.Start:b.Start+b.Items], b.Start)
	} else {
		p.results = map[int64][]task.File{at.Position: files}
	}
	p.list.Items = append(p.list.Items, shard)
	p.bytes += ShardSize(&shard.ShardView) + filesSize(shard.BatchResults)
}

// resultsByItem gives each result of a batch to the only item after which it is named, as a.txt and a.wav.txt are after in/a.wav. The
// ledger does not say which item has made a file. first is the position of the first item.
func resultsByItem(files []task.File, items []string, first int64) (byPosition map[int64][]task.File, others []task.File) {
	named := map[string][]int64{}
	for n, item := range items {
		base := path.Base(item)
		for _, name := range slices.Compact([]string{base, withoutExtension(base)}) {
			named[name] = append(named[name], first+int64(n))
		}
	}
	byPosition = map[int64][]task.File{}
	for _, f := range files {
		name := path.Base(f.Name)
		for named[name] == nil && path.Ext(name) != "" {
			name = withoutExtension(name)
		}
		if owners := named[name]; len(owners) == 1 && name != "" {
			byPosition[owners[0]] = append(byPosition[owners[0]], f)
		} else {
			others = append(others, f)
		}
	}
	return byPosition, others
}

func withoutExtension(name string) string { return strings.TrimSuffix(name, path.Ext(name)) }

// filesSize returns the approximate size of the JSON of some files.
func filesSize(files []task.File) (bytes int) {
	for _, f := range files {
		bytes += 150 + len(f.Name)
	}
	return bytes
}
