package output

import (
	"bytes"
	"iter"
	"time"

	"lanjobs/task"
)

// maxTimedBytes limits one read of a log with timestamps, because they can make a log of short lines many times larger.
const maxTimedBytes = 256 << 10

// lines returns the lines of Data, each with where it begins in the stream and when it was printed.
func (p *Piece) lines() iter.Seq2[[]byte, mark] {
	return func(yield func([]byte, mark) bool) {
		at, m := 0, 0
		for line := range bytes.Lines(p.Data) {
			for m+1 < len(p.marks) && p.marks[m+1].at <= at {
				m++
			}
			here := p.marks[m]
			if !yield(line, mark{at, here.offset + int64(at-here.at), here.time}) {
				return
			}
			at += len(line)
		}
	}
}

// cut removes the first n bytes of Data. n must be at the start of a line.
func (p *Piece) cut(n int) {
	if n == 0 {
		return
	}
	for len(p.marks) > 1 && p.marks[1].at <= n {
		p.marks = p.marks[1:]
	}
	for i := range p.marks {
		p.marks[i].at -= n
	}
	first := &p.marks[0]
	first.offset, first.at = first.offset-int64(first.at), 0
	p.Data, p.From, p.midLine = p.Data[n:], first.offset, false
}

// addTimes prefixes each line with the time at which it was printed, in a time zone such as "+01:00" or "Z".
func (p *Piece) addTimes(zone string) {
	at, _ := time.Parse("Z07:00", zone) // an invalid zone means UTC
	out := make([]byte, 0, len(p.Data)*3/2)
	for line, m := range p.lines() {
		if m.at > 0 || !p.midLine {
			out = time.UnixMilli(m.time).In(at.Location()).AppendFormat(out, task.OutputTime)
			out = append(out, ' ')
		}
		out = append(out, line...)
	}
	p.Data = out
}

// Found is a line that contains a searched text.
type Found struct {
	Offset int64 // byte offset of the line in the combined stdout and stderr
	Time   int64 // when the line was printed, in Unix milliseconds of cluster time
	Text   string
}

// shownMatch is how much of a long line is returned with a match.
const shownMatch = 400

// Searched is the result of a search in one log.
type Searched struct {
	Found   []Found
	Gap     bool // the middle of the log was dropped
	Printed bool // the log has some output
	Open    bool // the search has reached the end of the log, and found no mark that it is complete
}

// Search returns the first lines of an attempt's output that contain a text, in upper or lower case. If the attempt has no log, the error is
// task.ErrNotFound.
func (f *Folder) Search(x task.ExecutionID, text string, limit int) (Searched, error) {
	wanted := bytes.ToLower([]byte(text))
	var out Searched
	for from := int64(0); ; {
		p, err := f.Read(Query{Execution: x, From: from, Limit: searchedBytes, Typed: true})
		if err != nil {
			return Searched{}, err
		}
		from, out.Gap, out.Printed = p.Next, out.Gap || p.Dropped > 0, p.Next > 0
		for line, m := range p.lines() {
			if !p.Done && m.at > 0 && !bytes.HasSuffix(line, []byte("\n")) { // the next piece has the whole line
				from = m.offset
				break
			}
			at := bytes.Index(bytes.ToLower(line), wanted)
			if at < 0 {
				continue
			}
			if len(out.Found) == limit {
				return out, nil
			}
			out.Found = append(out.Found, Found{m.offset, m.time, around(line, at)})
		}
		if p.Done {
			out.Open = !p.Ended
			return out, nil
		}
	}
}

// searchedBytes is how much of a log Search holds in memory.
const searchedBytes = 4 << 20

// around returns at most shownMatch bytes of a line around a search match. If a progress bar has redrawn the line, it returns only the
// version with the match.
func around(line []byte, at int) string {
	line = bytes.TrimRight(line, "\r\n")
	at = min(at, len(line))
	from := bytes.LastIndexByte(line[:at], '\r') + 1
	if end := bytes.IndexByte(line[at:], '\r'); end >= 0 {
		line = line[:at+end]
	}
	from = max(from, at-shownMatch/4)
	return string(bytes.ToValidUTF8(line[from:min(from+shownMatch, len(line))], []byte("?")))
}
