package validate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
)

var (
	oneItem  = lazy.Regexp(`(^|[^$])(\$\{?|\$env:|%)LANJOBS_ITEM(_\w+)?\b`)
	allItems = lazy.Regexp(`(^|[^$])(\$\{?|\$env:|%)` + task.ItemsVar + `\b`)
)

// NoCellsInBatch says how a task with several rows gets their cells.
var NoCellsInBatch = "with size, a task has several rows, so the variables of the columns are not set. " +
	"{+} and " + paste.Command("lanjobs task next") + " give each row as a line of CSV: split it there, or remove size"

// batch checks shards.size for a list, and that the work uses the items in a way that fits it.
func (c *checker) batch(s *task.StageSpec) {
	uses := func(variable *regexp.Regexp) (key string) {
		in := func(text string) bool { return strings.Contains(text, "LANJOBS_ITEM") && variable.MatchString(text) } // the regexp alone is slow on long texts
		switch {
		case in(s.Run):
			return "run"
		case slices.ContainsFunc(s.Env, func(kv task.KV) bool { return in(kv.Value) }):
			return "env"
		case slices.ContainsFunc(s.Command, in):
			return "command"
		}
		return ""
	}
	switch all := uses(allItems()); {
	case s.Size == 0 && all != "":
		c.report("${LANJOBS_ITEMS} and {+} stand for the items of a task that has several", "add size to shards (--size N), or write ${LANJOBS_ITEM}", all, "shards")
	case s.Size == 0:
	case s.Size < 0 || s.Size > task.MaxShards:
		c.report(fmt.Sprintf("shards.size must be 1 to %d", task.MaxShards), "", "shards.size")
	case len(s.Items) == 0 && s.ShardsFrom == "":
		c.report("shards.size needs a list or a range", "as in shards: {lines: list.txt, size: 50}", "shards.size")
	case s.ShardKey != "" || len(s.Weights) > 0 || s.WeightColumn != "":
		c.report("shard_key and shards.weights need one task per item; remove size", "", "shards.size")
	case all != "" && (all != "command" || !s.TakesAllItems()):
		c.report("only ${LANJOBS_ITEMS} in command becomes the items of a task", "in a script, write: "+paste.Command("while f=$(lanjobs task next); do ...; done"), all)
	case uses(oneItem()) != "" && len(s.Columns) > 0:
		c.report(NoCellsInBatch, "", uses(oneItem()))
	case uses(oneItem()) != "":
		c.report("a task has several items: use {+} or "+paste.Command("lanjobs task next")+", not {} or ${LANJOBS_ITEM}", "in a job file, {+} is ${LANJOBS_ITEMS} in command", uses(oneItem()))
	}
}
