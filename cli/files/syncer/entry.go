package syncer

import (
	"fmt"
	"hash/crc32"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
)

// A manifest is a text file: a header with the version, and then one line for each entry. A later line replaces an earlier one for the same
// path. Each line begins with the CRC-32 of its rest, and tabs separate its fields. Paths are relative to the folder of the results, and are
// quoted as in Go, because JSON cannot hold every file name. Later releases must read this format (testdata/record-1 and -2).
const (
	header = "lanjobs sync record "
	// A manifest of files keeps the version that all releases read. A manifest of rows has a further field and further states, and 0.7.0 skips it.
	filesVersion, rowsVersion = 1, 2
)

// state is the progress of a source. For an entry that describes no source, it is the kind of the entry. Manifests store these words.
type state string

const (
	stateNew    state = "new"    // no job has had the source
	stateSent   state = "sent"   // a job has or had it, and not all results have arrived
	stateDone   state = "done"   // all results have arrived
	stateFailed state = "failed" // its task has failed
	stateShared state = "shared" // not a source: the cached checksum of a file that all tasks get
	stateFolder state = "folder" // not a source: a folder of sources; note has its inode, and cacheKey the inode of its parent
	stateMeta   state = "work"   // not a source: path is an Invocation.CacheKey and note its Invocation.KeyWithoutDirs; undo.go and attempts.go use this state too

	stateEmptyFolders state = "empty-folders" // not a source: note lists the empty folders among an item's results (emptyfolders.go)

	// Only a manifest of rows has the following states (inputs.go). None of them is that of a source.
	stateInput   state = "input"   // a file that all rows get, by its name in the job
	statePrinted state = "printed" // a report, or a file that has taken the output of a run; it has a checksum if it was an input before
	stateRetired state = "retired" // a file of Inputs.Own that was an input before
	stateTable   state = "table"   // the path is the checksum of a table that a run has printed
	stateWritten state = "written" // a file that the command names and writes
)

// isInputNote reports whether entries in this state track the shared inputs and own output files of an invocation (inputs.go).
func (s state) isInputNote() bool {
	return s == stateInput || s == statePrinted || s == stateRetired || s == stateTable || s == stateWritten
}

// tombstone is the note that deletes an entry of inputs.go, undo.go or attempts.go from the append-only manifest.
const tombstone = "dropped"

// snapshot is the path, stamp and checksum that a file had at some time. sum is empty if the file was not read.
type snapshot struct {
	path string
	Stamp
	sum task.Sum
}

// wasAdopted reports whether a result was found in the folder instead of delivered by a job. A delivered result is recorded with a checksum and
// without an mtime.
func (c snapshot) wasAdopted() bool { return c.sum == "" || c.Modified != 0 }

// entry is what the manifest stores about one source: its snapshot, its progress and its results. See state for the other kinds of entries.
type entry struct {
	snapshot
	state       state
	cacheKey    string          // the cache key that the source was submitted or adopted with; see Item.itemKey. Bookkeeping entries store other values here
	job         task.JobID      // the job whose results are awaited
	last        attempt         // valid only while job is empty
	note        string          // the digest of the last reported failure, an encoded verdict, or a watch.note
	appliedKeys []string        // after work in place: the cache keys of all passes that have led to the new content
	results     []snapshot      // adopted, or made from the content that has the entry's checksum
	oldResults  []snapshot      // results of an earlier content that may still be in the folder
	stopped     task.StopReason // why the task was told to stop before it succeeded; its results may be incomplete
	shard       int             // for a row: its shard number in its job
	output      *outputRef      // for a row: the location of its cached output, or nil
}

// isSource reports whether the entry describes an item, and is not a bookkeeping entry.
func (e *entry) isSource() bool {
	return e.state != stateShared && e.state != stateFolder && e.state != stateMeta && e.state != stateEmptyFolders && !e.state.isInputNote()
}

// isDeletion reports whether the entry is a tombstone or holds no information. Writing such an entry deletes the one with the same key.
func (e *entry) isDeletion() bool {
	if e.state.isInputNote() || e.state == stateMeta || e.state == stateEmptyFolders {
		return e.note == tombstone
	}
	return e.state == stateNew && e.note == "" && len(e.results)+len(e.oldResults) == 0
}

// key returns the entry's key in manifest.entries. Bookkeeping entries get a suffix, so that they cannot collide with a source at the same path.
func (e *entry) key() string {
	switch {
	case e.state.isInputNote():
		return e.path + "\x00" + string(e.state)
	case !e.isSource():
		return e.path + "\x00"
	}
	return e.path
}

// forgetContent clears the source's checksum and moves all results to oldResults, because the content that they were made from is unknown.
func (e *entry) forgetContent() {
	e.oldResults = e.allResults()
	e.results = nil
	e.sum = ""
}

// allResults returns the current results followed by the old ones, in a new slice.
func (e *entry) allResults() []snapshot { return slices.Concat(e.results, e.oldResults) }

// inPlaceResult returns the result that has the path of the source itself, and whether there is such a result.
func (e *entry) inPlaceResult() (snapshot, bool) {
	i := slices.IndexFunc(e.results, func(r snapshot) bool { return r.path == e.path })
	if i < 0 {
		return snapshot{}, false
	}
	return e.results[i], true
}

// headFields and contentFields count the fields of a manifest line: those before the first snapshot, and those of each snapshot.
const headFields, contentFields = 6, 5

// stoppedPrefix marks a stop reason in the field that otherwise stores entry.appliedKeys. No entry has both. Earlier releases read that field only
// after work in place, and keep it until the item runs again.
const stoppedPrefix = "!"

// appliedField encodes entry.stopped if it is set, and otherwise entry.appliedKeys.
func (e *entry) appliedField() string {
	if e.stopped != "" {
		return stoppedPrefix + url.QueryEscape(string(e.stopped))
	}
	return strings.Join(e.appliedKeys, ",")
}

// parseAppliedField is the inverse of appliedField.
func (e *entry) parseAppliedField(text string) {
	if escaped, isStopped := strings.CutPrefix(text, stoppedPrefix); isStopped {
		reason, _ := url.QueryUnescape(escaped) // the line has its checksum
		e.stopped = task.StopReason(reason)
	} else if text != "" {
		e.appliedKeys = strings.Split(text, ",")
	}
}

// appendLine appends the entry to out as one manifest line, with its CRC and newline.
func (e *entry) appendLine(out []byte) []byte {
	const usualLength = 256
	line := make([]byte, 0, usualLength)
	for _, field := range []string{string(e.state), e.cacheKey, e.jobField(), e.note, e.appliedField()} {
		line = append(append(line, field...), '\t')
	}
	line = strconv.AppendInt(line, int64(len(e.results)), 10)
	line = e.snapshot.appendFields(line)
	for _, c := range e.allResults() {
		line = c.appendFields(line)
	}
	if e.shard > 0 || e.output != nil {
		line = append(append(line, '\t'), e.rowField()...)
	}
	out = fmt.Appendf(out, "%08x\t", crc32.ChecksumIEEE(line))
	return append(append(out, line...), '\n')
}

// appendFields appends the snapshot's path, checksum and stamp to line, each after a tab.
func (c snapshot) appendFields(line []byte) []byte {
	line = strconv.AppendQuote(append(line, '\t'), c.path)
	line = append(append(line, '\t'), c.sum...)
	for _, number := range []int64{c.Size, c.Modified, c.Touched} {
		line = strconv.AppendInt(append(line, '\t'), number, 10)
	}
	return line
}

// parseLine decodes one manifest line without its newline. It returns nil if the CRC or the syntax is wrong.
func parseLine(line []byte) *entry {
	check, rest, _ := strings.Cut(string(line), "\t")
	sum, err := strconv.ParseUint(check, 16, 32)
	if err != nil || uint32(sum) != crc32.ChecksumIEEE(line[len(line)-len(rest):]) {
		return nil
	}
	fields := slices.AppendSeq(make([]string, 0, headFields+2*contentFields+1), strings.SplitSeq(rest, "\t"))
	rowField := ""
	if last := len(fields) - 1; last > headFields && (last-headFields)%contentFields == 0 {
		fields, rowField = fields[:last], fields[last]
	}
	if len(fields) <= headFields || (len(fields)-headFields)%contentFields != 0 {
		return nil
	}
	valid := true
	number := func(text string) int64 {
		n, err := strconv.ParseInt(text, 10, 64)
		valid = valid && err == nil
		return n
	}
	parse := func(f []string) snapshot {
		path, err := strconv.Unquote(f[0])
		valid = valid && err == nil
		return snapshot{path, Stamp{number(f[2]), number(f[3]), number(f[4])}, task.Sum(f[1])}
	}
	e := &entry{snapshot: parse(fields[headFields:]), state: state(fields[0]), cacheKey: fields[1], note: fields[3]}
	e.parseJobField(fields[2])
	e.parseAppliedField(fields[4])
	for f := range slices.Chunk(fields[headFields+contentFields:], contentFields) {
		if int64(len(e.results)) < number(fields[5]) {
			e.results = append(e.results, parse(f))
		} else {
			e.oldResults = append(e.oldResults, parse(f))
		}
	}
	if !valid || rowField != "" && !e.parseRowField(rowField) {
		return nil
	}
	return e
}
