package output

import "bytes"

// Found is a line that contains a searched text.
type Found struct {
	Offset int64 // byte offset of the line in the task's output
	Time   int64 // when the line was printed, in Unix milliseconds of cluster time
	Text   string
}

// shownMatch is how much of a long line is returned with a match.
const shownMatch = 400

// search reads a log until it has found q.Limit lines with q.Find, and returns only those.
func (f *Folder) search(q Query, s Stream) (Piece, error) {
	wanted := bytes.ToLower([]byte(q.Find))
	out := Piece{From: q.From, Next: q.From}
	for !out.Done {
		p, err := f.readPiece(Query{Execution: q.Execution, From: out.Next, Limit: searchedBytes, Typed: true}, s)
		if err != nil {
			return Piece{}, err
		}
		out.Next, out.Until = p.Next, p.Until
		out.Dropped += p.Dropped
		for line, m := range p.lines() {
			if !p.Done && m.at > 0 && !bytes.HasSuffix(line, []byte("\n")) { // the next piece has the whole line
				out.Next = m.offset
				break
			}
			at := bytes.Index(bytes.ToLower(line), wanted)
			if at < 0 {
				continue
			}
			if len(out.Found) == max(q.Limit, 1) {
				out.Next = m.offset
				return out, nil
			}
			out.Found = append(out.Found, Found{m.offset, m.time, around(line, at)})
		}
		out.Done, out.Ended = p.Done, p.Ended
	}
	return out, nil
}

// searchedBytes is how much of a log search holds in memory.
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
