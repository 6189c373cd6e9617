// Package wording writes numbers and lists into sentences. The ledger stores some of its results, so they must never change.
package wording

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Count writes a number with its noun: 1 shard, 3 shards.
func Count(n int, noun string) string { return Plural(n, noun, noun+"s") }

// Plural is like Count, for nouns with an irregular plural such as "copies".
func Plural(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return strconv.Itoa(n) + " " + many
}

// AndList joins words as in "a, b and c".
func AndList(words []string) string {
	last := len(words) - 1
	if last < 1 {
		return strings.Join(words, "")
	}
	return strings.Join(words[:last], ", ") + " and " + words[last]
}

// FirstFew joins the first texts and says how many more there are.
func FirstFew(texts []string, most int, separator string) string {
	if len(texts) <= most {
		return strings.Join(texts, separator)
	}
	return strings.Join(texts[:most], separator) + fmt.Sprintf(" and %d more", len(texts)-most)
}

// JoinFacts joins those facts that are not empty, with a dot between them.
func JoinFacts(facts ...string) string {
	return strings.Join(slices.DeleteFunc(facts, func(fact string) bool { return fact == "" }), " · ")
}
