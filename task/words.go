package task

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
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

// FirstFew joins the first texts and says how many more there are.
func FirstFew(texts []string, most int, separator string) string {
	if len(texts) <= most {
		return strings.Join(texts, separator)
	}
	return strings.Join(texts[:most], separator) + fmt.Sprintf(" and %d more", len(texts)-most)
}

// maxRanges limits how many ranges Numbers stores, so that its size is bounded even for a million shards.
const maxRanges = 20

// Numbers is a set of shard numbers that were added in ascending order.
type Numbers struct {
	Len    int
	ranges []Range
	cut    bool
}

// Add adds a number that is higher than all before it.
func (n *Numbers) Add(k int) {
	n.Len++
	last := len(n.ranges) - 1
	switch {
	case last >= 0 && n.ranges[last].Last == k-1 && !n.cut:
		n.ranges[last].Last = k
	case len(n.ranges) == maxRanges:
		n.cut = true
	default:
		n.ranges = append(n.ranges, Range{First: k, Last: k})
	}
}

// Complete reports whether the set holds all added numbers. It drops numbers once it has maxRanges ranges.
func (n *Numbers) Complete() bool { return !n.cut }

// String writes the numbers as ranges: 0-3,7.
func (n *Numbers) String() string {
	var parts []string
	for _, r := range n.ranges {
		text := strconv.Itoa(r.First)
		if r.Last > r.First {
			text += "-" + strconv.Itoa(r.Last)
		}
		parts = append(parts, text)
	}
	if n.cut {
		parts = append(parts, fmt.Sprintf("… (%d in all)", n.Len))
	}
	return strings.Join(parts, ",")
}

// Nearest returns the element of words that word is probably a typo of, or "". It allows one edit, or two for five or more letters, and
// ignores case and dashes. It skips very long words, because the comparison takes quadratic time.
func Nearest(words []string, word string) string {
	if len(word) > MaxNameLength {
		return ""
	}
	word = Fold(word)
	limit := 1
	if len(word) >= 5 {
		limit = 2
	}
	letters := utf8.RuneCountInString(word)
	best := ""
	for _, w := range words {
		if len(w) > MaxNameLength {
			continue
		}
		if d := EditDistance(Fold(w), word); d <= limit && d < letters && d < utf8.RuneCountInString(w) { // some letter must stay unchanged
			best, limit = w, d-1
		}
	}
	return best
}

// Fold normalises a word, so that Time-Out, time_out and timeout are equal.
func Fold(s string) string { return strings.ToLower(joins.Replace(s)) }

var joins = strings.NewReplacer("-", "", "_", "", " ", "")

// EditDistance returns how many insertions, deletions, substitutions and swaps of adjacent letters turn one word into the other (the
// optimal string alignment distance).
func EditDistance(a, b string) int {
	s, t := []rune(a), []rune(b)
	before, last, now := make([]int, len(t)+1), make([]int, len(t)+1), make([]int, len(t)+1)
	for j := range last {
		last[j] = j
	}
	for i := 1; i <= len(s); i++ {
		now[0] = i
		for j := 1; j <= len(t); j++ {
			cost := 1
			if s[i-1] == t[j-1] {
				cost = 0
			}
			now[j] = min(last[j]+1, now[j-1]+1, last[j-1]+cost)
			if i > 1 && j > 1 && s[i-1] == t[j-2] && s[i-2] == t[j-1] {
				now[j] = min(now[j], before[j-2]+1)
			}
		}
		before, last, now = last, now, before
	}
	return last[len(t)]
}

// Map returns the result of f for each item. It never returns nil.
func Map[T, U any](items []T, f func(T) U) []U {
	out := make([]U, len(items))
	for i, item := range items {
		out[i] = f(item)
	}
	return out
}

// Strings converts values of a string type, such as JobState, to plain strings.
func Strings[T ~string](values []T) []string {
	return Map(values, func(v T) string { return string(v) })
}
