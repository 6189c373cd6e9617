package task

import (
	"slices"
	"strings"
)

// A batch is a shard with several items. Its range says which: the places in the stage's list, from 0. The task gets them one by one from
// `lanjobs task next`, or all at once as arguments. A task may also take the numbers of an ordinary range one by one.

// Printed says which part of a failed attempt's standard output is the complete output of its finished items.
type Printed struct {
	Current int64 `json:"hand" codec:"Hand"` // the position of the current item
	Bytes   int64 `json:"bytes"`             // the finished items have printed so many bytes
	More    bool  `json:"more,omitempty"`    // output of the current item follows them
}

// ItemsVar stands in a command for all items of a batch, each as an argument of its own.
const ItemsVar = "LANJOBS_ITEMS"

// ShardsFor returns how many shards a stage with so many items has at first.
func (s *StageSpec) ShardsFor(items int) int {
	if s.Size <= 1 {
		return items
	}
	return (items + s.Size - 1) / s.Size
}

// TakesAllItems reports whether a batch gets all its items as arguments.
func (s *StageSpec) TakesAllItems() bool {
	return s.Size > 0 && slices.ContainsFunc(s.Command, func(word string) bool { return slices.Contains(VarsIn(word), ItemsVar) })
}

// TakesNumbers reports whether a stage with a range visibly asks for its numbers. On a machine that lacks the command, the usual loop
// would end at once, and succeed.
func (s *StageSpec) TakesNumbers() bool {
	return s.Range != nil && slices.ContainsFunc(append([]string{s.Run}, s.Command...), func(text string) bool {
		return strings.Contains(text, NextItem.Key) || strings.Contains(text, "http://task/v1/next")
	})
}

// IsItemVar reports whether a variable describes a single item, as LANJOBS_ITEM and LANJOBS_ITEM_STEM do.
func IsItemVar(name string) bool {
	return name == "LANJOBS_ITEM" || strings.HasPrefix(name, "LANJOBS_ITEM_")
}

// Step is what a task sends when it asks for another item.
type Step struct {
	// Position is the place of the item that the task wants, or the number itself in a range. It is done with all before.
	Position int64
	// What the item before has produced, and the machines that store these files.
	Results []File
	Keepers []NodeID
	Outputs []KV
}

// Handout is the answer to a Step. The task has got the item if Position is in Range. Otherwise nothing was stored: no item is left, so
// the one before stays current until the attempt ends.
type Handout struct {
	Range ShardRange
	Item  string
}

// BlockPrefix begins the names of the files into which lanjobs run has cut its standard input.
const BlockPrefix = "stdin-block-"

// HasBlocks reports whether the items of a stage are blocks of standard input. Unlike other files, they travel to a stage with a workdir too.
func (s *StageSpec) HasBlocks() bool {
	return s.ItemIsStdin && len(s.ItemFiles) > 0 && strings.HasPrefix(s.ItemFiles[0].Name, BlockPrefix)
}
