package output

import (
	"bufio"
	"bytes"
	"io"
	"math"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
)

// logEnd returns the offset at which the stored output of a stream ends. It ignores output at or after the offset before.
func logEnd(segments []segment, s Stream, before int64) (int64, error) {
	i := len(segments) - 1
	for i > 0 && segments[i].start[s] >= before {
		i--
	}
	last := segments[i] // copy the struct, because eachRecord changes its fields
	from := last.seek(s, before)
	end := from.offsets[s]
	err := eachRecord(&last, from, s, func(r *bufio.Reader, n int64) error {
		if end >= before {
			return io.EOF
		}
		_, err := r.Discard(int(n))
		if err == nil {
			end += n
		}
		return err
	})
	return min(end, before), err
}

// Tail returns the last n bytes of a failed attempt's output. Buffered stdout can push the error message out of these bytes. If they lack
// the last line of stderr, Tail therefore fills up to half of the result with the end of stderr.
func (f *Folder) Tail(x task.ExecutionID, n int) string {
	return f.MaskedTail(x, n, func(text string) string { return text })
}

// MaskedTail is like Tail, but passes the output through mask before it cuts it.
func (f *Folder) MaskedTail(x task.ExecutionID, n int, mask func(string) string) string {
	both, bad := f.streamTail(x, streamBoth, n, mask), f.streamTail(x, StreamErr, n/2, mask)
	if strings.Contains(both, string(lastLines([]byte(bad), 1))) {
		return both
	}
	return f.streamTail(x, streamBoth, n-len(bad), mask) + bad
}

// failedPipeNote matches what a check of package shell prints if a script ends at a pipeline. Tail leaves it out, because it would take the
// place of the program's own error as the last line.
var failedPipeNote = lazy.Regexp(`\[lanjobs: in line (\d+), ([\w .+-]+) has failed in a pipe with exit code (\d+)\]\n`)

// A PipeFailure is a member of a pipeline that has ended a script.
type PipeFailure struct{ Line, Program, ExitCode string }

// FailedPipe returns the first PipeFailure near the end of a log. A later one of the same pipeline is only its consequence.
func (f *Folder) FailedPipe(x task.ExecutionID) (_ PipeFailure, found bool) {
	const lines = 100 // a trap may print after the note
	end, err := f.Read(Query{Execution: x, Tail: lines, Limit: 16 << 10})
	match := failedPipeNote().FindStringSubmatch(string(end.Data))
	if err != nil || match == nil {
		return PipeFailure{}, false
	}
	return PipeFailure{Line: match[1], Program: match[2], ExitCode: match[3]}, true
}

// WithoutPipeNotes removes the notes about a PipeFailure from output.
func WithoutPipeNotes(output []byte) []byte { return failedPipeNote().ReplaceAll(output, nil) }

// maxRedrawn is how many bytes are read to find the last lines of a log, which progress bar updates can make very long.
const maxRedrawn = 1 << 20

// redrawn removes text that a terminal would no longer show, because a carriage return restarted its line. Otherwise thousands of states of
// a progress bar would push the error message before them out of the tail.
func redrawn(data []byte) []byte {
	if bytes.IndexByte(data, '\r') < 0 {
		return data
	}
	out := make([]byte, 0, len(data))
	for line := range bytes.Lines(data) {
		text := bytes.TrimRight(line, "\r\n")
		end := line[len(text):]
		out = append(out, text[bytes.LastIndexByte(text, '\r')+1:]...)
		if bytes.IndexByte(end, '\n') >= 0 {
			out = append(out, '\n')
		}
	}
	return out
}

// streamTail returns up to n bytes from the end of a stream as text. If the stream is longer, the text starts at the beginning of a line.
func (f *Folder) streamTail(x task.ExecutionID, s Stream, n int, mask func(string) string) string {
	segments, err := f.openSegments(x)
	if err != nil {
		return ""
	}
	defer closeSegments(segments)
	end, err := logEnd(segments, s, math.MaxInt64)
	if err != nil {
		return ""
	}
	p, err := copyLog(segments, s, max(end-maxRedrawn, 0), end, maxRedrawn, false)
	if err != nil {
		return ""
	}
	data := []byte(mask(string(WithoutPipeNotes(redrawn(p.Data)))))
	if len(data) > n || end > maxRedrawn {
		data = data[max(len(data)-n, 0):]
		if i := bytes.IndexByte(data, '\n'); i >= 0 && i+1 < len(data) {
			data = data[i+1:]
		}
	}
	text := bytes.ToValidUTF8(data, []byte("?"))
	return string(text[max(len(text)-n, 0):])
}

func lastLines(data []byte, n int) []byte {
	at := len(data)
	if at > 0 && data[at-1] == '\n' {
		at--
	}
	for ; n > 0 && at >= 0; n-- {
		at = bytes.LastIndexByte(data[:max(at, 0)], '\n')
	}
	return data[at+1:]
}
