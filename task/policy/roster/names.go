package roster

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task/text/wording"
)

// longestNames is the length in bytes from which a long list names no further machine.
const longestNames = 120

// AndList joins the names of machines as in "mini, nas and pc". It shortens a long list as Names does.
func AndList(names []string) string {
	if len(names) > Few {
		return Names(names)
	}
	return wording.AndList(names)
}

// Names joins the names of machines. A long list becomes "nas, pc01 to pc40, pc42 and 7 more".
func Names(names []string) string {
	if len(names) <= Few {
		return strings.Join(names, ", ")
	}
	var parts []string
	rest := slices.SortedFunc(slices.Values(names), CompareNames)
	for len(rest) > 0 && len(parts) < Few && len(strings.Join(parts, ", ")) < longestNames {
		length := runLength(rest)
		if length < examples {
			parts = append(parts, rest[0])
			rest = rest[1:]
			continue
		}
		parts = append(parts, rest[0]+" to "+rest[length-1])
		rest = rest[length:]
	}
	if len(rest) > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(parts, ", "), len(rest))
	}
	return strings.Join(parts, ", ")
}

// CompareNames orders names as people count: pc9 comes before pc10.
func CompareNames(a, b string) int {
	stemA, numberA := split(a)
	stemB, numberB := split(b)
	return cmp.Or(cmp.Compare(stemA, stemB), cmp.Compare(numberA, numberB), cmp.Compare(a, b))
}

// runLength returns how many of the first names are numbered without a gap.
func runLength(names []string) int {
	firstStem, first := split(names[0])
	for i, name := range names {
		stem, number := split(name)
		if stem != firstStem || number != first+i {
			return i
		}
	}
	return len(names)
}

// split returns the number at the end of a name, and what precedes it. Without a number, it returns the name and -2, which no number follows.
func split(name string) (stem string, number int) {
	stem = strings.TrimRight(name, "0123456789")
	number, err := strconv.Atoi(name[len(stem):])
	if err != nil {
		return name, -2
	}
	return stem, number
}

// Sentence says something about one machine.
type Sentence struct{ Machine, Text string }

// Sentences returns the texts of some sentences. If they are about many machines, only the first few remain, and a last one names the
// other machines. rest is its format.
func Sentences(all []Sentence, rest string) []string {
	var texts, machines []string
	for _, s := range all {
		texts = append(texts, s.Text)
		if !slices.Contains(machines, s.Machine) {
			machines = append(machines, s.Machine)
		}
	}
	if len(machines) <= Few {
		return texts
	}
	texts = nil
	for _, s := range all {
		if slices.Contains(machines[:examples], s.Machine) {
			texts = append(texts, s.Text)
		}
	}
	return append(texts, fmt.Sprintf(rest, Names(machines[examples:])))
}
