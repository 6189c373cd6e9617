package jobfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/itemlist"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// shardBuilder gives a stage its shards, from a count, a range, a list, a table or files.
type shardBuilder struct {
	diags   *diagnostics
	places  keyPlaces
	remarks *remarks
	folder  *jobFolder
	matcher *matcher
	o       *Options
}

func (b *shardBuilder) shardsOf(s *scope, st *task.StageSpec) {
	b.checkTableKeys(s)
	st.Broadcast = get(s, "broadcast", false)
	st.ShardsFrom = get(s, "shards.from", "")
	switch weights := s.nearest("shards.weights").(type) {
	case []int:
		st.Weights = some(weights)
	case string:
		st.WeightColumn = weights
	}
	st.Shards = get(s, "shards", get(s, "shards.count", 1))
	if items := b.items(s, st); len(items) > 0 {
		st.Items, st.Shards = items, len(items)
		if _, counted := s.values["shards.items"]; !counted {
			st.Parallelism = min(st.Parallelism, st.Shards) // not an error: the user cannot know how many files or lines there are
		}
	}
	b.rangeOf(s, st)
	b.sourceOf(s, st)
	b.columnsOf(s, st)
	b.sizeOf(s, st)
	b.broadcastAlone(s, st)
	if st.Broadcast || st.ShardsFrom != "" {
		st.Shards = 0 // the number of shards is set when the stage starts
	}
}

func (b *shardBuilder) rangeOf(s *scope, st *task.StageSpec) {
	r, ok := s.values["shards.range"].(task.RangeSpec)
	size, sized := s.values["shards.size"].(int64)
	path := join(s.path, "shards.size")
	switch {
	case ok && sized:
		r.Size = size
		st.Range, st.Shards = &r, int(min(r.Shards(), task.MaxShards+1)) // package validate refuses a count above MaxShards
	case ok && b.places[path] == nil && !b.diags.blamed(join(s.path, "shards")):
		b.diags.refuse(join(s.path, "shards.range"), "shards.range needs shards.size", fmt.Sprintf("add the size of one piece: {range: %d-%d, size: %d}", r.Start, r.End-1, (r.End-r.Start+99)/100))
	}
}

// sourceOf records an error if the job file has shards.from with an empty value. Later validation cannot tell an empty value from a missing key.
func (b *shardBuilder) sourceOf(s *scope, st *task.StageSpec) {
	path := join(s.path, "shards.from")
	if b.places[path] != nil && st.ShardsFrom == "" && !b.diags.blamed(path) {
		b.diags.refuse(path, "shards.from names no output", "as in shards: {from: init.parts}")
	}
}

// broadcastAlone records an error if a stage sets both shards and broadcast. A broadcast always has one shard per machine.
func (b *shardBuilder) broadcastAlone(s *scope, st *task.StageSpec) {
	path := join(s.path, "shards")
	if st.Broadcast && b.places[path] != nil && !b.diags.blamed(path) {
		b.diags.refuse(path, "shards and broadcast cannot be used together", "remove shards: a broadcast runs one task on each matching machine")
	}
}

// items returns the items of a stage's shards, or nil if it has only a number of shards.
func (b *shardBuilder) items(s *scope, st *task.StageSpec) []string {
	if s.values["shards.files"] != nil && b.o.List != nil {
		return b.o.List.Items
	}
	if patterns, _ := s.values["shards.files"].([]string); len(patterns) > 0 && (names.IsAbsolute(st.Workdir) || hasVars(st.Workdir)) {
		return b.sharedFiles(s, st, patterns)
	}
	for _, k := range []string{"shards.files", "shards.lines", "shards.csv"} {
		if s.values[k] != nil && b.places["schedule"] != nil {
			b.diags.refuse(join(s.path, k), k+" is read once, when you submit; a schedule would use the same list every time",
				"for a new list in each run, use shards.files with a workdir, or make the list in a first stage: "+paste.Command("lanjobs help schedules"))
			return nil
		}
	}
	if list, ok := s.values["shards.items"].([]string); ok {
		if len(list) == 0 && !b.diags.blamed(join(s.path, "shards")) {
			b.diags.refuse(join(s.path, "shards.items"), "shards.items is empty", "")
		}
		return some(list)
	}
	if name, ok := s.values["shards.lines"].(string); ok {
		return b.readList(s, "shards.lines", name, func(r io.Reader) (*itemlist.List, error) { return itemlist.Read(r, itemlist.SavedLines) }).Items
	}
	if name, ok := s.values["shards.csv"].(string); ok {
		return b.readTable(s, st, name)
	}
	patterns, ok := s.values["shards.files"].([]string)
	if !ok {
		return nil
	}
	if len(patterns) == 0 && !b.diags.blamed(join(s.path, "shards")) {
		b.diags.refuse(join(s.path, "shards.files"), "shards.files is empty", "")
	}
	if b.o.Survey != nil {
		return b.matcher.survey(b.o.Survey, s, patterns)
	}
	items := b.matcher.expand(s, "shards.files", b.folder.dir, patterns)
	if slices.ContainsFunc(patterns, glob.TakesFolders) {
		return b.withoutResultFolders(s, st, items)
	}
	return items
}

// readList returns the list in the file that a key names. It returns an empty list after an error.
func (b *shardBuilder) readList(s *scope, key, name string, read func(io.Reader) (*itemlist.List, error)) *itemlist.List {
	if b.o.List != nil {
		return b.o.List
	}
	say := func(what, suggestion string) *itemlist.List {
		b.diags.refuse(join(s.path, key), fmt.Sprintf("%s: %s %s", key, names.Quote(name), what), suggestion)
		return &itemlist.List{}
	}
	fsys, file, _, err := b.folder.disk.root(b.folder.dir, name)
	if err != nil {
		return say(err.Error(), b.folder.disk.hint())
	}
	f, err := openRegular(fsys, file)
	if errors.Is(err, fs.ErrNotExist) {
		return say(reason(err), b.matcher.listAdvice(s, key, name))
	}
	if err != nil {
		return say(reason(err), "")
	}
	defer f.Close()
	list, err := read(f)
	if b.o.Repeated && itemlist.IsEmpty(err) {
		b.diags.refuseEmpty(join(s.path, key))
		return &itemlist.List{}
	}
	if bad, ok := errors.AsType[*itemlist.Error](err); ok {
		return say(bad.What, bad.Advice)
	} else if err != nil {
		return say(reason(err), "")
	}
	return list
}
