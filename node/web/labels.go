package web

import (
	"path"
	"slices"
	"strings"
	"unicode"
)

// label is the text in a bar of the timeline. Where room is short, the browser cuts Rest first, and then Head. Key stays: it is the word
// that distinguishes the bar from its neighbours, such as the 17 of holiday-take-17.mov.
type label struct{ Sign, Head, Key, Rest string }

// maxKey is how many characters the key of a label has at most.
const maxKey = 10

// labelsOf returns a label for each name. It leaves out the folders that all names share. The key is the first word that differs if
// that is enough, and otherwise the last.
func labelsOf(names []string) map[string]label {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) == 0 {
		return nil
	}
	folder := sharedFolder(names)
	end := sharedEnd(names)
	ends := firstDifference(names)
	labels := map[string]label{}
	for i, name := range names {
		short := name[len(folder):]
		body := []rune(strings.TrimSuffix(short, end))
		if ends != nil {
			body = []rune(name[len(folder):max(ends[i], len(folder))])
		}
		key := max(len(body)-1, 0)
		for key > max(len(body)-maxKey, 0) && inWord(body[key-1]) {
			key--
		}
		labels[name] = label{Head: string(body[:key]), Key: string(body[key:]), Rest: strings.TrimPrefix(short, string(body))}
	}
	return labels
}

// firstDifference returns where the first word in which sorted names differ ends in each of them. It returns nil unless that word alone
// tells all names apart, as the first cell of a table's rows often does.
func firstDifference(names []string) (ends []int) {
	first := names[0]
	last := names[len(names)-1]
	at := 0
	for i, r := range first {
		at = i
		if !strings.HasPrefix(last[min(i, len(last)):], string(r)) {
			break
		}
	}
	seen := map[string]bool{}
	for _, name := range names {
		word := name[:len(name)-len(strings.TrimLeftFunc(name[at:], inWord))]
		if seen[word] || len(names) == 1 {
			return nil
		}
		seen[word], ends = true, append(ends, len(word))
	}
	return ends
}

func inWord(r rune) bool { return unicode.In(r, unicode.Letter, unicode.Number, unicode.Mark) }

// sharedFolder returns the folders with which all names begin, with the last slash.
func sharedFolder(names []string) string {
	folder := names[0]
	for folder != "" {
		folder, _ = path.Split(strings.TrimSuffix(folder, "/"))
		if !slices.ContainsFunc(names, func(name string) bool { return !strings.HasPrefix(name, folder) }) {
			break
		}
	}
	return folder
}

// sharedEnd returns the whole words with which all names end. For a single name that is its extension.
func sharedEnd(names []string) string {
	if len(names) == 1 {
		return path.Ext(names[0])
	}
	for i, r := range names[0] {
		end := names[0][i:]
		if !inWord(r) && !slices.ContainsFunc(names, func(name string) bool { return !strings.HasSuffix(name, end) }) {
			return end
		}
	}
	return ""
}
