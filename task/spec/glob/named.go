package glob

import (
	"path"
	"slices"
	"strings"

	"lanjobs/task"
)

// ItemPattern is the pattern that names the item itself.
const ItemPattern = "${LANJOBS_ITEM}"

// IsNamedAfterItem reports whether a pattern of results gives each item a name of its own, other than that of the item itself. The
// number and the range of a task count as its item.
func IsNamedAfterItem(pattern string) bool {
	isOfItem := func(name string) bool {
		return task.IsItemVar(name) || name == "LANJOBS_SHARD" || strings.HasPrefix(name, "LANJOBS_RANGE_")
	}
	return path.Clean(pattern) != ItemPattern && slices.ContainsFunc(task.VarsIn(pattern), isOfItem)
}
