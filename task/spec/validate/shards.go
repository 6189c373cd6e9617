package validate

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/names"
	"lanjobs/task/text/typo"
)

// shards checks the number of shards and their items. The number is 0 if it is set only when the stage starts.
func (c *checker) shards(s *task.StageSpec) {
	open := s.Broadcast || s.ShardsFrom != ""
	sources := 0
	for _, given := range []bool{s.Broadcast, s.ShardsFrom != "", s.Range != nil, len(s.Items) > 0} {
		if given {
			sources++
		}
	}
	switch {
	case sources > 1:
		c.report("broadcast, shards.from, shards.range and a list of items cannot be used together", "", "shards", "broadcast")
		return
	case open && s.Shards != 0:
		c.report(fmt.Sprintf("%d tasks are given, but their number is set when the stage starts", s.Shards), "", "shards")
	case !open && s.Range == nil:
		c.between("shards", s.Shards, 1, task.MaxShards)
	}
	if n := len(s.Items); n > 0 && s.ShardsFor(n) != s.Shards {
		c.report(fmt.Sprintf("the stage has %d tasks but %d items", s.Shards, n), "", "shards")
	}
	for i, v := range s.Items {
		c.argument("shards.items", i, v)
	}
	c.itemLengths(s)
	c.span(s)
	c.batch(s)
	c.table(s)
	work, what := max(s.Shards, len(s.Items)), "tasks" // a batch may be divided down to single items
	if s.Size > 0 {
		what = "items"
	}
	c.weights(s, open)
	c.weightColumn(s)
	exceedsWork := !open && s.Parallelism > work
	if s.Parallelism < 0 || s.Parallelism > task.MaxShards || exceedsWork {
		most := work
		if open {
			most = task.MaxShards
		}
		c.report(fmt.Sprintf("parallelism %d is outside the range 0 to the number of %s, %d", s.Parallelism, what, most), "0 = as many as fit", "parallelism", "shards")
	}
	ok := s.Success
	isOutOfRange := ok.Percent < 0 || ok.Percent > 100 || ok.Count < 0 || ok.Count > task.MaxShards
	hasBoth := ok.Percent > 0 && ok.Count > 0
	switch {
	case isOutOfRange || hasBoth:
		c.report("success.at_least is neither 1% to 100% nor a count", "", "success.at_least")
	case !open && ok.Count > work:
		c.report(fmt.Sprintf("success.at_least %d is more than the number of %s (%d)", ok.Count, what, work), "", "success.at_least", "shards")
	}
}

func (c *checker) span(s *task.StageSpec) {
	r := s.Range
	if r == nil {
		return
	}
	switch n := r.Shards(); {
	case r.Start < 0 || r.Start >= r.End || r.End > task.MaxRange:
		c.report(fmt.Sprintf("shards.range %d-%d is not a range", r.Start, r.End-1), fmt.Sprintf("from 0 to at most %d", int64(task.MaxRange)-1), "shards.range")
	case r.Size < 1 || r.Size > task.MaxRange:
		c.report(fmt.Sprintf("shards.size %d must be from 1 to %d", r.Size, int64(task.MaxRange)), "", "shards.size")
	case n > task.MaxShards:
		c.report(fmt.Sprintf("shards.size %d divides the range into %d tasks, but the limit is %d", r.Size, n, task.MaxShards),
			fmt.Sprintf("write size: %d or more", (r.End-r.Start-1)/task.MaxShards+1), "shards.size", "shards.range")
	case n != int64(s.Shards):
		c.report(fmt.Sprintf("the stage has %d tasks, but its range has %d pieces", s.Shards, n), "", "shards")
	}
}

func (c *checker) weights(s *task.StageSpec, open bool) {
	switch n := len(s.Weights); {
	case n == 0:
		return
	case open:
		c.report("shards.weights can be a list only if the number of tasks is known at submit", "name a column: shards: {from: STAGE.NAME, columns: [file, cost], weights: cost}", "shards.weights")
		return
	case n != s.Shards:
		c.report(fmt.Sprintf("the stage has %d tasks but %d weights", s.Shards, n), "give one weight for each task, in order", "shards.weights", "shards")
	}
	for i, w := range s.Weights {
		if w < 1 || w > task.MaxWeight {
			c.report(fmt.Sprintf("shards.weights %d is outside the range 1 to %d", w, task.MaxWeight), "", fmt.Sprintf("shards.weights[%d]", i))
			return // report only the first bad weight, since there may be a million
		}
	}
}

// from checks shards.from.
func (c *checker) from(stages []task.StageSpec, i int) {
	from := stages[i].ShardsFrom
	switch stage, output, dot := strings.Cut(from, "."); {
	case from == "":
	case stage == "" || dot && !names.ValidOutput(output):
		c.report(fmt.Sprintf("shards.from %s does not have the form STAGE or STAGE.OUTPUT", names.Quote(from)), "as in shards: {from: init.parts}, for the output parts of the stage init", "shards.from")
	default:
		c.earlier(stages, i, "shards.from", from, stage)
	}
}

// earlier checks the source stage from which stage i takes files or items. The source must exist and end before stage i starts.
// If stage i takes result files, the source must declare results.
func (c *checker) earlier(stages []task.StageSpec, i int, field, value, stage string) {
	what := field + " " + names.Quote(value)
	switch index := slices.IndexFunc(stages, func(s task.StageSpec) bool { return s.Name == stage }); {
	case index == i:
		c.report(what+" names this stage itself", "name an earlier stage", field)
	case index < 0:
		c.report(fmt.Sprintf("%s: there is no stage %s", what, names.Quote(stage)), names.DidYouMean(stageNames(stages), stage), field)
	case !comesBefore(stages, index, i):
		hint := fmt.Sprintf("add needs: [%s]", strings.Join(withSources(stages, i, stage), ", "))
		if comesBefore(stages, i, index) {
			hint = "that stage runs after this one"
		}
		c.report(fmt.Sprintf("%s: the stage %s may still be running when this one starts", what, names.Quote(stage)), hint, field, "needs")
	case value == stage && len(stages[index].Results) == 0:
		advice := "name the files to pass on in that stage: results: [FILE]"
		if field == "shards.from" {
			advice += ". To make a task for each line of a named output instead, write shards: {from: " + stage + ".NAME}"
		}
		c.report(what+": that stage declares no results", advice, field)
	}
}

// withSources returns the needs that stage i must have in order to get its files, and the items or files of a further stage.
func withSources(stages []task.StageSpec, i int, further string) []string {
	needs := slices.Clone(stages[i].Needs)
	for _, name := range append(stages[i].FileStages(), further) {
		from := slices.IndexFunc(stages, func(s task.StageSpec) bool { return s.Name == name })
		isMissing := from >= 0 && from != i && !comesBefore(stages, from, i) && !comesBefore(stages, i, from)
		if isMissing && !slices.Contains(needs, name) {
			needs = append(needs, name)
		}
	}
	return needs
}

// comesBefore reports whether stage b needs stage a, directly or through other stages.
func comesBefore(stages []task.StageSpec, a, b int) bool {
	index := map[string]int{}
	for i, s := range stages {
		index[s.Name] = i
	}
	seen := make([]bool, len(stages))
	var visit func(i int) bool
	visit = func(i int) bool {
		if seen[i] || len(stages[i].Needs) > task.MaxStages {
			return false
		}
		seen[i] = true
		return slices.ContainsFunc(stages[i].Needs, func(need string) bool {
			j, ok := index[need]
			return ok && (j == a || visit(j))
		})
	}
	return visit(b)
}

// shardKey checks that a stage's shard_key uses only known variables and differs for each shard. A shard is skipped if its key
// has already succeeded, so with equal keys only the first shard would run.
func (c *checker) shardKey(spec *task.Spec, i int) {
	s := &spec.Stages[i]
	key := s.ShardKey
	if key == "" {
		return
	}
	c.text("shard_key", key, task.MaxShardKey, false)
	if len(key) > task.MaxShardKey {
		return
	}
	uses := task.VarsIn(key)
	for _, name := range uses {
		switch {
		case slices.Contains(task.ShardKeyVars, name) || s.HasRowVar(name):
		case len(s.Columns) > 0 && strings.HasPrefix(name, task.ColumnPrefix):
			c.report(fmt.Sprintf("shard_key uses %s, but the table has no such column", names.Quote(name)), suggestColumn(s, name), "shard_key")
			return
		default:
			c.report(fmt.Sprintf("shard_key knows no variable %s", names.Quote(name)), suggestVariable(name), "shard_key")
		}
	}
	if rest := leftover(key); rest != "" {
		c.report(fmt.Sprintf("shard_key has %s, which is not a variable", names.Quote(rest)), "write it as ${LANJOBS_ITEM}", "shard_key")
	}
	has := func(name string) bool { return slices.Contains(uses, name) }
	items := len(s.Items) > 0 || s.ShardsFrom != ""
	switch {
	case s.Broadcast:
		c.report("shard_key cannot be used with broadcast, because the task number of a machine can change", "", "shard_key", "broadcast")
	case has("LANJOBS_ITEM") && !items:
		c.report("shard_key uses ${LANJOBS_ITEM}, but the tasks have no items", "write ${LANJOBS_SHARD}", "shard_key")
	case s.Shards != 1 && !has("LANJOBS_SHARD") && !has("LANJOBS_ITEM") && !slices.ContainsFunc(uses, s.HasRowVar):
		hint := "add ${LANJOBS_SHARD}"
		if items {
			hint = "add ${LANJOBS_ITEM}"
		}
		c.report("shard_key is the same for all tasks, so all but one would be skipped", hint, "shard_key")
	}
	if has("LANJOBS_SCHEDULED_FOR") && spec.Schedule == nil {
		c.report("shard_key uses ${LANJOBS_SCHEDULED_FOR}, but the job has no schedule", "", "shard_key")
	}
	for j := range i {
		if spec.Stages[j].ShardKey == key && !has("LANJOBS_STAGE") {
			c.report(fmt.Sprintf("shard_key is the same as in the stage %s, so its tasks would make lanjobs skip these", names.Quote(spec.Stages[j].Name)), "add ${LANJOBS_STAGE}", "shard_key")
			return
		}
	}
}

// leftover returns a malformed variable reference in key, such as $NAME or an unclosed ${. It returns "" if there is none.
func leftover(key string) string {
	rest := key
	for _, name := range task.VarsIn(key) {
		rest = strings.Replace(rest, "${"+name+"}", "", 1)
	}
	at := strings.Index(rest, "$")
	if at < 0 {
		return ""
	}
	if !strings.HasPrefix(rest[at:], "${") && !strings.HasPrefix(rest[at:], "$LANJOBS") {
		return ""
	}
	return rest[at:]
}

func suggestVariable(name string) string {
	if w := typo.Nearest(task.ShardKeyVars, name); w != "" {
		return "write ${" + w + "}"
	}
	if w := "LANJOBS_" + strings.ToUpper(strings.TrimPrefix(name, "_")); slices.Contains(task.ShardKeyVars, w) {
		return "write ${" + w + "}"
	}
	return "one of ${" + strings.Join(task.ShardKeyVars, "}, ${") + "}"
}

// itemLengths checks that the tasks of a list can be started. To be quick for a million items, it tries the longest and the very long ones.
func (c *checker) itemLengths(s *task.StageSpec) {
	const veryLong = task.MaxArgument / 8
	longest := 0
	for i, item := range s.Items {
		if len(item) > len(s.Items[longest]) {
			longest = i
		}
	}
	for i, item := range s.Items {
		if i != longest && len(item) < veryLong || len(item) > task.MaxArgument { // checker.argument reports the latter
			continue
		}
		if err := shell.CheckLength(s, item); err != nil && shell.CheckLength(s, "") == nil {
			c.report(fmt.Sprintf("item %d has %d bytes: %v. Put it into a file, and list the name of that file", i+1, len(item), err), "", fmt.Sprintf("shards.items[%d]", i), "shards")
			return
		}
	}
}
