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

// A record is a text file: a header with the version, and then one line for each entry. A later line replaces an earlier one for the same
// path. Each line begins with the CRC-32 of its rest, and tabs separate its fields. Paths are relative to the folder of the results, and are
// quoted as in Go, because JSON cannot hold every file name. Later releases must read this format (testdata/record-1 and -2).
const (
	header = "lanjobs sync record "
	// A record of files keeps the version that all releases read. One of rows has a further field and further states, and 0.7.0 skips it.
	filesVersion, rowsVersion = 1, 2
)

type state string

const (
	stateNew    state = "new"    // no job has had the source
	stateSent   state = "sent"   // a job has or had it, and not all results have arrived
	stateDone   state = "done"   // all results have arrived
	stateFailed state = "failed" // its task has failed
	stateShared state = "shared" // no source, but a file that all tasks get; the entry saves reading it
	stateFolder state = "folder" // no source, but a folder of sources; note has its inode, and work that of its parent
	stateWork   state = "work"   // no source: the path is a Line.Work, and note its Line.Unnamed; or see earlier.go and attempts.go

	// Only a record of rows has the following states (inputs.go). None of them is that of a source.
	stateInput   state = "input"   // a file that all rows get, by its name in the job
	statePrinted state = "printed" // a report, or a file that has taken the output of a run; it has a checksum if it was an input before
	stateRetired state = "retired" // one of Inputs.Own that was an input before
	stateTable   state = "table"   // the path is the checksum of a table that a run has printed
	stateWritten state = "written" // a file that the command names and writes
)

// isOfInputs reports whether a state is one of inputs.go.
func (s state) isOfInputs() bool {
	return s == stateInput || s == statePrinted || s == stateRetired || s == stateTable || s == stateWritten
}

// dropped is the note of a line that removes an entry of inputs.go, earlier.go or attempts.go.
const dropped = "dropped"

// content is a file with what it held at some time. Its sum is empty if it was not read.
type content struct {
	path string
	Stamp
	sum task.Sum
}

// wasAdopted reports whether a result was found in the folder. One that a job has delivered is recorded with a checksum, and without a date.
func (c content) wasAdopted() bool { return c.sum == "" || c.Modified != 0 }

// entry is what a record knows about one source.
type entry struct {
	content
	state   state
	work    string          // see Line.Work
	job     task.JobID      // the job whose results are awaited
	last    attempt         // counts only while no job is awaited
	note    string          // the digest of the obstacle that was last reported, a verdict, or that of a watch
	passed  []string        // after work in place: each work that has led to the new content
	results []content       // adopted, or made from the content that has the entry's checksum
	former  []content       // results of an earlier content that may still be in the folder
	stopped task.StopReason // why the success that has made the results may not be whole
	shard   int             // of a row: its number in its job
	answer  *answerRef      // of a row: what its task has printed, or nil
}

func (e *entry) isSource() bool {
	return e.state != stateShared && e.state != stateFolder && e.state != stateWork && !e.state.isOfInputs()
}

// isBlank reports whether an entry says nothing. Such a line removes an earlier one.
func (e *entry) isBlank() bool {
	if e.state.isOfInputs() || e.state == stateWork {
		return e.note == dropped
	}
	return e.state == stateNew && e.note == "" && len(e.results)+len(e.former) == 0
}

func (e *entry) key() string {
	switch {
	case e.state.isOfInputs():
		return e.path + "\x00" + string(e.state)
	case !e.isSource():
		return e.path + "\x00"
	}
	return e.path
}

// forgetContent makes an entry say that its results come from an unknown content.
func (e *entry) forgetContent() {
	e.former = e.made()
	e.results = nil
	e.sum = ""
}

func (e *entry) made() []content { return slices.Concat(e.results, e.former) }

// inPlace returns the result that replaces the source.
func (e *entry) inPlace() (content, bool) {
	i := slices.IndexFunc(e.results, func(r content) bool { return r.path == e.path })
	if i < 0 {
		return content{}, false
	}
	return e.results[i], true
}

// The number of fields before the first content of a line, and of each content.
const headFields, contentFields = 6, 5

// stoppedMark begins the field of entry.passed if it has entry.stopped instead. No entry has both. Earlier releases read that field only after
// work in place, and keep it until the item runs again.
const stoppedMark = "!"

func (e *entry) passedField() string {
	if e.stopped != "" {
		return stoppedMark + url.QueryEscape(string(e.stopped))
	}
	return strings.Join(e.passed, ",")
}

func (e *entry) parsePassedField(text string) {
	if escaped, isStopped := strings.CutPrefix(text, stoppedMark); isStopped {
		reason, _ := url.QueryUnescape(escaped) // the line has its checksum
		e.stopped = task.StopReason(reason)
	} else if text != "" {
		e.passed = strings.Split(text, ",")
	}
}

func (e *entry) appendLine(out []byte) []byte {
	const usualLength = 256
	line := make([]byte, 0, usualLength)
	for _, field := range []string{string(e.state), e.work, e.jobField(), e.note, e.passedField()} {
		line = append(append(line, field...), '\t')
	}
	line = strconv.AppendInt(line, int64(len(e.results)), 10)
	line = e.content.appendFields(line)
	for _, c := range e.made() {
		line = c.appendFields(line)
	}
	if e.shard > 0 || e.answer != nil {
		line = append(append(line, '\t'), e.rowField()...)
	}
	out = fmt.Appendf(out, "%08x\t", crc32.ChecksumIEEE(line))
	return append(append(out, line...), '\n')
}

func (c content) appendFields(line []byte) []byte {
	line = strconv.AppendQuote(append(line, '\t'), c.path)
	line = append(append(line, '\t'), c.sum...)
	for _, number := range []int64{c.Size, c.Modified, c.Touched} {
		line = strconv.AppendInt(append(line, '\t'), number, 10)
	}
	return line
}

// parseLine returns nil for a damaged line.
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
	parse := func(f []string) content {
		path, err := strconv.Unquote(f[0])
		valid = valid && err == nil
		return content{path, Stamp{number(f[2]), number(f[3]), number(f[4])}, task.Sum(f[1])}
	}
	e := &entry{content: parse(fields[headFields:]), state: state(fields[0]), work: fields[1], note: fields[3]}
	e.parseJobField(fields[2])
	e.parsePassedField(fields[4])
	for f := range slices.Chunk(fields[headFields+contentFields:], contentFields) {
		if int64(len(e.results)) < number(fields[5]) {
			e.results = append(e.results, parse(f))
		} else {
			e.former = append(e.former, parse(f))
		}
	}
	if !valid || rowField != "" && !e.parseRowField(rowField) {
		return nil
	}
	return e
}
