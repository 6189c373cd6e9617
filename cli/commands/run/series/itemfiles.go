package series

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/cli/files/syncer"
	"lanjobs/task"
)

// This file lists item files: the files that a placeholder in --files sends for one item, such as the item's folder for '{//}'. Thousands of items
// may have the same long list. Such a list is interned, and the address of its first element identifies it in caches.

func byName(a, b syncer.File) int { return strings.Compare(a.Name, b.Name) }

// mergeSorted merges sorted lists into one sorted list without duplicates.
func mergeSorted(lists [][]syncer.File) []syncer.File {
	if len(lists) == 1 {
		return lists[0]
	}
	all := slices.Concat(lists...)
	slices.SortFunc(all, byName)
	return slices.Compact(all)
}

// longList is the length from which a list of files is worth sharing between items.
const longList = 16

// itemFileLists returns an item's files as one sorted list for each --files placeholder that matches any. The lists are shared, so the caller must
// not change them.
func (s *Series) itemFileLists(item string) (lists [][]syncer.File, err error) {
	if s.OwnFiles == nil {
		return nil, nil
	}
	matches, err := s.OwnFiles(item)
	if err != nil {
		return nil, fmt.Errorf("--files %w", err)
	}
	for _, names := range matches {
		if len(names) > 0 {
			lists = append(lists, s.internFiles(names))
		}
	}
	return lists, nil
}

// internFiles converts a non-empty list of names to files with local paths. Repeated calls with the same long list return the same slice.
func (s *Series) internFiles(names []string) []syncer.File {
	if known := s.longLists[&names[0]]; known != nil {
		return known
	}
	files := task.Map(names, func(name string) syncer.File { return syncer.File{Name: name, Path: s.PathOf(name)} })
	if s.longLists == nil {
		s.longLists = map[*string][]syncer.File{}
	}
	if len(names) >= longList {
		s.longLists[&names[0]] = files
	}
	return files
}

// itemFiles returns all files that the placeholders in --files send for an item, sorted by name.
func (s *Series) itemFiles(item string) ([]syncer.File, error) {
	lists, err := s.itemFileLists(item)
	return mergeSorted(lists), err
}

// FilesSentFor returns the names of the files that a job for items sends to individual tasks, as opposed to all tasks.
func (s *Series) FilesSentFor(items []string) []string {
	if len(s.Stage().ItemFiles) > 0 {
		return items
	}
	return s.itemFileNames(items)
}

// itemFileNames returns the names of the item files of all given items, sorted and without duplicates.
func (s *Series) itemFileNames(items []string) (names []string) {
	isListed := map[*syncer.File]bool{}
	for _, item := range items {
		lists, _ := s.itemFileLists(s.itemOf(item)) // the plan has left out an item that lacks one
		for _, files := range lists {
			if !isListed[&files[0]] {
				isListed[&files[0]] = true
				names = append(names, task.Map(files, func(file syncer.File) string { return file.Name })...)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
