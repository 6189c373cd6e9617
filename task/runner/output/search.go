package output

import (
	"bytes"

	"golang.org/x/text/unicode/norm"
)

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
	wanted := newSearchText(q.Find)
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
			at := wanted.indexIn(line)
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

// searchText finds a text in any case, and with either Unicode spelling of ü: a file name from a Mac has u and two dots.
type searchText struct {
	typed        []byte
	composed     []byte
	hasSpellings bool
}

func newSearchText(text string) searchText {
	lower := bytes.ToLower([]byte(text))
	composed := norm.NFC.Bytes(lower)
	return searchText{typed: lower, composed: composed, hasSpellings: !bytes.Equal(composed, norm.NFD.Bytes(lower))}
}

// indexIn returns where a line has the text, or -1.
func (s searchText) indexIn(line []byte) int {
	line = bytes.ToLower(line)
	at := bytes.Index(line, s.typed)
	if at >= 0 || !s.hasSpellings {
		return at
	}
	before, _, found := bytes.Cut(norm.NFC.Bytes(line), s.composed)
	if !found {
		return -1
	}
	var characters norm.Iter // composing has shortened the line
	characters.Init(norm.NFC, line)
	for passed := 0; passed < len(before) && !characters.Done(); {
		passed += len(characters.Next())
	}
	return characters.Pos()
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
