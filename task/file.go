package task

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// File is an input file or a result file of a job. The content of a small input file is in Data, as part of the job spec. Any
// other file has a Size, and its content is stored separately on the machines' disks.
type File struct {
	Name string `json:"name"` // relative, with slashes; see BadFileName
	Mode uint32 `json:"mode"` // permission bits; see also IsFolder
	Size int64  `json:"size,omitempty"`
	Sum  Sum    `json:"sha256,omitempty"`
	Data []byte `json:"data,omitempty"`
	// Modified is the file's date, in nanoseconds since 1970. It is 0 if the date is unknown. Any other value needs FileFacts.
	Modified int64 `json:"modified_ns,omitempty" codec:",omitempty" wire:"later"`
}

var epoch = time.UnixMilli(0)

// DateOf returns the value of File.Modified for a time. It is 0 outside the years 1678 to 2262, which the number cannot hold.
func DateOf(t time.Time) int64 {
	if ns := t.UnixNano(); epoch.Add(time.Duration(ns)).Equal(t) {
		return cmp.Or(ns, 1) // reproducible builds use the very first moment of 1970
	}
	return 0
}

// Date returns the file's date. If that is unknown it returns the zero time, which os.Chtimes ignores.
func (f File) Date() time.Time {
	if f.Modified == 0 {
		return time.Time{}
	}
	return epoch.Add(time.Duration(f.Modified))
}

// Perm returns the file's permission bits. A file from a program that sent none gets the usual ones.
func (f File) Perm() uint32 { return cmp.Or(f.Mode&0o777, 0o644) }

// AnyDate reports whether one of the files has a date.
func AnyDate(files []File) bool {
	return slices.ContainsFunc(files, func(f File) bool { return f.Modified != 0 })
}

func (s *Spec) hasDates() bool { return AnyDate(s.AllFiles()) }

// WithoutDates returns a copy of the spec whose files have no dates, or s itself if they have none.
func (s *Spec) WithoutDates() *Spec {
	if !s.hasDates() {
		return s
	}
	undated := func(files []File) []File {
		return Map(files, func(f File) File { f.Modified = 0; return f })
	}
	out := *s
	out.Files, out.Stages = undated(s.Files), slices.Clone(s.Stages)
	for i := range out.Stages {
		st := &out.Stages[i]
		st.Files, st.ItemFiles = undated(st.Files), undated(st.ItemFiles)
		st.OwnFiles.Files = undated(st.OwnFiles.Files)
	}
	return &out
}

// ByName compares two files by their names.
func ByName(a, b File) int { return strings.Compare(a.Name, b.Name) }

// Executable reports whether the file is a program.
func (f File) Executable() bool { return f.Mode&0o100 != 0 }

// Sum is the SHA-256 of a file's content, in lower-case hexadecimal digits.
type Sum string

// Valid reports whether s is a well-formed SHA-256 sum, which makes it safe to use as a file name.
func (s Sum) Valid() bool { return len(s) == 64 && strings.Trim(string(s), "0123456789abcdef") == "" }

// Home is the machine on which a job with input or result files was submitted. It stores a second copy of each result file.
type Home struct {
	Node NodeID `json:"node"`
	// Offer is the hash of the list of input files that the submitting machine serves to others. It is empty if there are none.
	Offer Sum `json:"offer,omitempty"`
	// Waits says that lanjobs run waits there for the results, so nobody was told that the machine may sleep.
	Waits bool `json:"waits,omitempty" codec:",omitempty" wire:"later"`
	// Project is a hash of the path of a job file's folder, or from which a typed line with reports has sent its files. It tells
	// projects with the same job apart (package repair).
	Project Sum `json:"project,omitempty" codec:",omitempty" wire:"later"`
}

// BadFileName returns why name is invalid for an input or result file, or "" if it is valid.
func BadFileName(name string) string {
	switch parts := "/" + name + "/"; {
	case !utf8.ValidString(name) || strings.Contains(name, "\x00"):
		return "is not UTF-8 text"
	case len(name) > MaxFileName:
		return "is longer than " + strconv.Itoa(MaxFileName) + " bytes"
	case strings.Contains(parts, "//") || strings.Contains(parts, "/./") || strings.Contains(parts, "/../"):
		return "must be the relative path of a file, without . or .. in it"
	}
	return ""
}

// Sums returns the SHA-256 sums of files, skipping files without a sum.
func Sums(files []File) (sums []Sum) {
	for _, f := range files {
		if f.Sum != "" {
			sums = append(sums, f.Sum)
		}
	}
	return sums
}

// TotalSize returns how many bytes the files take in a file store.
func TotalSize(files []File) (n int64) {
	for _, f := range files {
		n += f.Size
	}
	return n
}

// Bytes formats a size, such as 512 B, 8.2 GB or 41 GB.
func Bytes(n int64) string {
	size, units := float64(n), []string{"B", "kB", "MB", "GB", "TB", "PB", "EB"}
	for size >= 999.5 {
		size, units = size/1000, units[1:]
	}
	if size < 9.95 && n >= 1000 {
		return fmt.Sprintf("%.1f %s", size, units[0])
	}
	return fmt.Sprintf("%.0f %s", size, units[0])
}

// ShowFile formats a file name for display. It quotes names with spaces, quotes or unprintable characters.
func ShowFile(name string) string {
	quoted := strconv.Quote(name)
	if isWindowsPath(name) {
		quoted = strings.ReplaceAll(quoted, `\\`, `\`)
	}
	hasEscapes := len(quoted) != len(name)+len(`""`)
	if hasEscapes || strings.Contains(name, " ") {
		return quoted
	}
	return name
}

// isWindowsPath reports whether a name begins with a drive or a share, so that its backslashes separate folders.
func isWindowsPath(name string) bool {
	return strings.HasPrefix(name, `\\`) || strings.Index(name, `:\`) == 1
}

// ShowFiles names the first file, and counts the others: "scene.blend and 41 more".
func ShowFiles(entries []File) string {
	isEmptyFolder := func(f File) bool { return f.IsFolder() && f.Size == 0 }
	files := slices.DeleteFunc(slices.Clone(entries), isEmptyFolder)
	switch len(files) {
	case 0:
		return "no file"
	case 1:
		return ShowFile(files[0].Name)
	}
	return fmt.Sprintf("%s and %d more", ShowFile(files[0].Name), len(files)-1)
}

// ItemsFrom returns the earlier stage whose result files become this stage's shards, one shard per file. It returns "" if there is none.
func (s *StageSpec) ItemsFrom() string {
	if strings.Contains(s.ShardsFrom, ".") {
		return ""
	}
	return s.ShardsFrom
}

// ItemsTravel reports whether each shard has its own input file, which is sent to the machine that runs the shard.
func (s *StageSpec) ItemsTravel() bool { return len(s.ItemFiles) > 0 || s.ItemsFrom() != "" }

// Travels reports whether a stage needs file transfers, for input files or for result files.
func (s *Spec) Travels(st *StageSpec) bool {
	return st.ItemsTravel() || st.HasOwnFiles() || st.FilesFrom != "" || st.StoresFiles() || TotalSize(st.Files) > 0 || TotalSize(s.Files) > 0
}

// FeedsLaterStage reports whether a later stage uses a stage's result files as input. If not, they are final results of the job.
func (s *Spec) FeedsLaterStage(stage int) bool {
	for i := range s.Stages {
		name, later := s.Stages[stage].Name, &s.Stages[i]
		if later.FilesFrom == name || slices.Contains(later.MoreFilesFrom, name) || later.ItemsFrom() == name {
			return true
		}
	}
	return false
}

// StoredFiles returns the input files that were uploaded to the cluster when the job was submitted.
func (s *Spec) StoredFiles() []File {
	return slices.DeleteFunc(s.AllFiles(), func(f File) bool { return f.Sum == "" })
}

// AllFiles returns a new list of the input files of the job and of all its stages.
func (s *Spec) AllFiles() []File {
	all := slices.Clone(s.Files)
	for i := range s.Stages {
		all = append(all, s.Stages[i].Files...)
		all = append(all, s.Stages[i].ItemFiles...)
		all = append(all, s.Stages[i].OwnFiles.Files...)
	}
	return all
}

// WaitingForRoom begins the progress text of an attempt that waits for disk space.
const WaitingForRoom = "waiting for disk space on "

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

// Without returns a copy that lacks some files, or o itself if it has none of them.
func (o OwnFiles) Without(isRemoved func(File) bool) OwnFiles {
	if !slices.ContainsFunc(o.Files, isRemoved) {
		return o
	}
	var out OwnFiles
	places := map[int]int{} // the new place of each file that stays
	for old, f := range o.Files {
		if !isRemoved(f) {
			places[old] = len(out.Files)
			out.Files = append(out.Files, f)
		}
	}
	moved := func(match []int) []int {
		rest := []int{}
		for _, old := range match {
			if place, stays := places[old]; stays {
				rest = append(rest, place)
			}
		}
		return rest
	}
	out.Patterns = Map(o.Patterns, func(p OwnPattern) OwnPattern { return OwnPattern{Matches: Map(p.Matches, moved), MatchOf: p.MatchOf} })
	return out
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

// Link is a symbolic link among the input files of a stage. Node.js looks for a program's modules beside the target of a link, so a copy
// would not work. Both paths start in the task's directory.
type Link struct {
	Name   string `json:"name"`
	Target string `json:"target"`
}
