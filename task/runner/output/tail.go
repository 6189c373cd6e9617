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

// FailedPipeNote is followed by a line number and "]". The strict shell prints it if a script ends at a pipeline. Tail leaves it out, because
// it would take the place of the program's own error as the last line.
const FailedPipeNote = "[lanjobs: the script has failed in line "

var failedPipeNote = lazy.Regexp(`\` + FailedPipeNote + `(\d+)\]\n`)

// FailedPipe returns the line number of the FailedPipeNote near the end of a log, or "".
func (f *Folder) FailedPipe(x task.ExecutionID) (line string) {
	const lines = 100 // a trap may print after the note
	end, err := f.Read(Query{Execution: x, Tail: lines, Limit: 16 << 10})
	if match := failedPipeNote().FindSubmatch(end.Data); err == nil && match != nil {
		return string(match[1])
	}
	return ""
}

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
	data := []byte(mask(string(failedPipeNote().ReplaceAll(redrawn(p.Data), nil))))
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
