package task

import "slices"

// OwnFiles holds what the patterns of files match that have a placeholder, such as {reads}. A shard gets only the files of its items. They
// travel as ItemFiles do.
type OwnFiles struct {
	Files    []File       `json:"files,omitempty"` // sorted; fetched from the submitting machine if Sum is empty
	Patterns []OwnPattern `json:"patterns,omitempty"`
}

// OwnPattern says what one pattern matches for each item. Items with the same cells share a match, so a long sweep over a few folders stays
// small.
type OwnPattern struct {
	Matches [][]int `json:"matches"`  // each has places in OwnFiles.Files
	MatchOf []int   `json:"match_of"` // for each position, a place in Matches
}

// Positions returns the number of a stage's items, or of its shards if it has no list.
func (s *StageSpec) Positions() int { return max(len(s.Items), s.Shards) }

// HasOwnFiles reports whether a pattern of files gives each item its own files.
func (s *StageSpec) HasOwnFiles() bool { return len(s.OwnFiles.Files)+len(s.OwnFiles.Patterns) > 0 }

// Fits reports whether each pattern has a match for each of so many positions, and all places exist.
func (o OwnFiles) Fits(positions int) bool {
	allBelow := func(places []int, end int) bool {
		return !slices.ContainsFunc(places, func(place int) bool { return place < 0 || place >= end })
	}
	for _, p := range o.Patterns {
		lacksFile := slices.ContainsFunc(p.Matches, func(match []int) bool { return !allBelow(match, len(o.Files)) })
		if lacksFile || len(p.MatchOf) != positions || !allBelow(p.MatchOf, len(p.Matches)) {
			return false
		}
	}
	return true
}

// Sizes returns the bytes of the files at each position, or nil without patterns. A file that two patterns match counts twice.
func (o OwnFiles) Sizes() (sizes []int64) {
	for _, p := range o.Patterns {
		if sizes == nil {
			sizes = make([]int64, len(p.MatchOf))
		}
		ofMatch := Map(p.Matches, func(match []int) int64 { return TotalSize(o.filesAt(match)) })
		for position, match := range p.MatchOf {
			sizes[position] += ofMatch[match]
		}
	}
	return sizes
}

func (o OwnFiles) filesAt(places []int) []File {
	return Map(places, func(place int) File { return o.Files[place] })
}

// FilesAt returns the input files that belong to the item at a position: the item itself if it is sent, and its OwnFiles. Each is there once.
func (s *StageSpec) FilesAt(position int) (files []File) {
	if position < 0 {
		return nil
	}
	if position < len(s.ItemFiles) {
		files = append(files, s.ItemFiles[position])
	}
	for _, p := range s.OwnFiles.Patterns {
		if position < len(p.MatchOf) {
			files = append(files, s.OwnFiles.filesAt(p.Matches[p.MatchOf[position]])...)
		}
	}
	slices.SortStableFunc(files, ByName)
	return slices.CompactFunc(files, func(a, b File) bool { return a.Name == b.Name })
}

// FilesOfItems returns the lists of those input files that go only to some shards. They share their memory with the stage.
func (s *StageSpec) FilesOfItems() [][]File { return [][]File{s.ItemFiles, s.OwnFiles.Files} }
