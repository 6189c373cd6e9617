package task

import (
	"errors"
	"slices"
	"strings"

	"lanjobs/task/text/wording"
)

// ResultRef identifies a result of a job.
type ResultRef struct {
	Stage string `json:"stage"`
	Shard int    `json:"shard"`
	Name  string `json:"name"`
	Sum   Sum    `json:"sha256"`
}

// MaxDelivered is how many results one request may mark as delivered.
const MaxDelivered = 500

// HasResults reports whether any stage leaves files to fetch: results, or reports.
func (s *Spec) HasResults() bool {
	for i := range s.Stages {
		if s.Stages[i].KeepsFiles() {
			return true
		}
	}
	return false
}

func (s *Spec) hasOptionalResults() bool {
	return slices.ContainsFunc(s.Stages, func(st StageSpec) bool { return len(st.OptionalResults) > 0 })
}

// RequiredResults returns the patterns of the key results: those before the optional ones. A pattern with a list, as *.{png,jpg}, is among
// the optional ones too, and so is each of its alternatives. One of them must match. Versions before level 6 check none of them.
func (s *StageSpec) RequiredResults() []string {
	n := len(s.Results) - len(s.OptionalResults)
	if n < 0 || !slices.Equal(s.Results[n:], s.OptionalResults) { // a program has written the spec, in any order
		return slices.DeleteFunc(slices.Clone(s.Results), func(pattern string) bool { return slices.Contains(s.OptionalResults, pattern) })
	}
	return s.Results[:n]
}

// FileStages returns the stages whose results each task of this stage gets: all that files.from lists.
func (s *StageSpec) FileStages() []string {
	if s.FilesFrom == "" {
		return nil
	}
	return slices.Concat([]string{s.FilesFrom}, s.MoreFilesFrom)
}

// KeepsFiles reports whether the cluster keeps files that the stage's tasks write: results or reports.
func (s *StageSpec) KeepsFiles() bool { return len(s.Results)+len(s.Reports) > 0 }

// Sources returns the names of the input files that no report replaces: NamedFiles, the items, and each file that a placeholder names alone.
// A folder of an item is no source, because the item's last report may lie in it.
func (s *StageSpec) Sources() []string {
	names := append(Map(s.ItemFiles, func(f File) string { return f.Name }), s.NamedFiles...)
	for _, p := range s.OwnFiles.Patterns {
		for _, match := range p.Matches {
			if len(match) == 1 {
				names = append(names, s.OwnFiles.Files[match[0]].Name)
			}
		}
	}
	return names
}

// HasReports reports whether any stage has reports.
func (s *Spec) HasReports() bool { return Reporting.Used(s) }

// Omission is a file or folder that a pattern leaves out, although its author may expect it to match.
type Omission struct {
	Name string     `json:"name"`
	Why  OmitReason `json:"why"`
}

// OmitReason says why a pattern leaves something out. The ledger stores it.
type OmitReason string

// The values of OmitReason.
const (
	OmitHidden     OmitReason = "hidden"      // its name begins with a dot
	OmitCase       OmitReason = "case"        // its name differs from the pattern in upper and lower case only
	OmitFolder     OmitReason = "folder"      // the pattern matches the folder, but not the files in it
	OmitBrokenLink OmitReason = "broken_link" // a link to nothing
	OmitLoop       OmitReason = "loop"        // a link to a folder that contains the link
	OmitUnreadable OmitReason = "unreadable"  // a folder of the system, or a link that may not be followed
	OmitSpecial    OmitReason = "special"     // a pipe, socket or device
	OmitBraces     OmitReason = "braces"      // it matches a list in braces, but other files have those braces in their names

	OmitLink OmitReason = "link" // a link in a result folder; the results have a copy of its target under its name

	OmitFetched OmitReason = "fetched" // a folder such as failed, which lanjobs get has made; it occurs only among inputs

	OmitClosed OmitReason = "closed" // a folder of the user's that cannot be read; it occurs only in a glob.Search

	// These occur only for a folder among the optional results.
	OmitUntouchedFolder OmitReason = "untouched_folder" // the task has written nothing in it
	OmitUnfitFolder     OmitReason = "unfit_folder"     // some of it cannot be saved

	// These occur only in a folder that is sent whole.
	OmitIgnored      OmitReason = "ignored"       // git ignores it
	OmitHiddenFolder OmitReason = "hidden_folder" // a folder outside a git checkout whose name begins with a dot
	OmitVenv         OmitReason = "venv"          // a virtual environment of Python
	OmitTooLarge     OmitReason = "too_large"     // a hidden folder of node_modules for which the job has no room
	OmitBadName      OmitReason = "bad_name"      // a file in such a folder whose name a job cannot have
)

// MaxOmissions is how many omissions the ledger keeps for the results of a shard.
const MaxOmissions = 10

var omitTexts = map[OmitReason]string{
	OmitHidden:     "wildcards skip names that begin with a dot; add a pattern that has the dot",
	OmitCase:       "upper and lower case differ; add a pattern with that spelling",
	OmitFolder:     "patterns match files; for a folder write FOLDER/**",
	OmitBrokenLink: "broken link",
	OmitLoop:       "link to a folder that contains it",
	OmitLink:       "results hold no links; to keep one, pack its folder with tar",
	OmitUnreadable: "cannot be opened",
	OmitClosed:     "cannot be read",
	OmitFetched:    "** skips what lanjobs get has put there; to send it, begin a pattern with that folder",
	OmitSpecial:    "not a regular file",
	OmitBraces:     "a name has the braces of the pattern, so they are no list; add a pattern without them",

	OmitUntouchedFolder: "the task wrote nothing in this optional folder",
	OmitUnfitFolder:     "this optional folder has too many files, or one that cannot be saved; as a required result it gives the error",

	OmitIgnored:      "ignored by git; to send one, name it too",
	OmitHiddenFolder: "hidden folder; to send one, name it too",
	OmitVenv:         "a venv works only where it was made; make it with setup",
	OmitTooLarge:     "hidden folder for which the job has no room; if the task needs it, install the packages with setup",
	OmitBadName:      "a job cannot have a file of this name",
}

// ShowOmissions describes omissions, with one text for each reason: "a.png, b.png (broken link)".
func ShowOmissions(all []Omission) (texts []string) {
	var reasons []OmitReason
	names := map[OmitReason][]string{}
	for _, o := range all {
		if names[o.Why] == nil {
			reasons = append(reasons, o.Why)
		}
		names[o.Why] = append(names[o.Why], ShowFile(o.Name))
	}
	for _, why := range reasons {
		text, known := omitTexts[why]
		if !known {
			text = ShowFile(string(why))
		}
		texts = append(texts, wording.FirstFew(names[why], 3, ", ")+" ("+text+")")
	}
	return texts
}

// StillOmitted returns the omissions of several patterns, sorted and without duplicates. It drops the files that one of the patterns has
// found, and the folders in which one has found a file. found must be sorted.
func StillOmitted(all []Omission, found []string) []Omission {
	all = slices.DeleteFunc(slices.Clone(all), func(o Omission) bool {
		_, matched := slices.BinarySearch(found, o.Name)
		i, _ := slices.BinarySearch(found, o.Name+"/")
		return matched || i < len(found) && strings.HasPrefix(found[i], o.Name+"/")
	})
	slices.SortStableFunc(all, func(a, b Omission) int { return strings.Compare(a.Name, b.Name) })
	return slices.CompactFunc(all, func(a, b Omission) bool { return a.Name == b.Name })
}

// CutClosed divides omissions into the sorted names of those with OmitClosed, and the others.
func CutClosed(all []Omission) (closed []string, others []Omission) {
	for _, o := range all {
		if o.Why == OmitClosed {
			closed = append(closed, o.Name)
		} else {
			others = append(others, o)
		}
	}
	slices.Sort(closed)
	return slices.Compact(closed), others
}

// UseAnArchive ends each error about more results or reports than a shard or a stage may have. It tells such a refusal
// from one for a ledger that is full now, also for a worker of an earlier release. So any other advice must come before it.
const UseAnArchive = "put them into an archive"

// The advice for a task, and for a stage, that has too many results.
const (
	WayPastTaskLimit  = "leave them where they are made, with --here or a workdir instead of results, or " + UseAnArchive
	WayPastStageLimit = "split the list among several jobs with --sync, or give fewer items, or have the task that makes the files " + UseAnArchive
)

// IsTooManyFiles reports whether an error says that a task has left more results or reports than the limits allow.
func IsTooManyFiles(err error) bool {
	problem, is := errors.AsType[*Problem](err)
	return is && SaysTooManyFiles(problem.Detail)
}

// SaysTooManyFiles is IsTooManyFiles for the message of an attempt.
func SaysTooManyFiles(message string) bool { return strings.HasSuffix(message, UseAnArchive) }
