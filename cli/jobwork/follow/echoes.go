package follow

import (
	"bytes"
	"slices"

	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// Limits of the memory for comparing output.
const (
	maxEchoBytes = 16 << 10 // longer output is always shown
	maxOriginals = 64       // beyond that, the oldest is forgotten
)

// echoes finds failed attempts whose output ends in what the reader has just seen from another attempt, as after a mistake in the script.
// It does not matter in which pieces the output arrives.
type echoes struct {
	originals []*printout // what the reader has seen
	hidden    int
}

// printout is what one attempt has printed so far.
type printout struct {
	attempt   task.Fence
	raw       []byte
	text      []byte // raw, as forComparing returns it
	shown     int    // how much of raw is not held back
	tooLong   bool
	succeeded bool
}

// forComparing returns a part of the output without the name of the attempt. A line break comes first, so that it matches only whole lines.
func (p *printout) forComparing(part []byte) []byte {
	return slices.Concat([]byte("\n"), withoutAttempt(part, string(p.attempt.Execution())))
}

func (p *printout) held() []byte { return p.raw[p.shown:] }

// lineBefore returns where the line begins that has the byte before an offset.
func (p *printout) lineBefore(offset int) int { return bytes.LastIndexByte(p.raw[:offset-1], '\n') + 1 }

// beginsMessage reports whether the output may be cut before a line. A traceback has indented lines, and neither they nor the line after
// them make sense alone.
func (p *printout) beginsMessage(line int) bool {
	isIndented := func(at int) bool { return p.raw[at] == ' ' || p.raw[at] == '\t' }
	return line == 0 || !isIndented(line) && !isIndented(p.lineBefore(line))
}

// withoutAttempt removes the paths of an attempt's script and folder from its output. Errors name them, and they differ for each attempt
// and machine.
func withoutAttempt(text []byte, execution string) (out []byte) {
	for {
		before, after, found := bytes.Cut(text, []byte(execution))
		if !found {
			return append(out, text...)
		}
		beginsName := isSlash(before[max(len(before)-1, 0):])
		endsName := len(after) > 0 && (after[0] == '.' || isSlash(after[:1]))
		if beginsName && endsName {
			out = append(out, before[:bytes.LastIndexAny(before, " \n\"'")+1]...)
		} else {
			out = append(append(out, before...), execution...)
		}
		text = after
	}
}

func isSlash(b []byte) bool { return bytes.ContainsAny(b, `/\`) }

// add takes the next output of an attempt, and returns what is to be shown now. It holds back the last messages for as long as they
// repeat another attempt's.
func (e *echoes) add(p *printout, data []byte) []byte {
	if p.tooLong || len(p.raw)+len(data) > maxEchoBytes {
		p.tooLong = true
		return slices.Concat(e.release(p), data)
	}
	p.raw = append(p.raw, data...)
	p.text = p.forComparing(p.raw)
	echo := len(p.raw)
	for line := echo; line > p.shown; {
		line = p.lineBefore(line)
		if line < p.shown || !e.isSuspect(p, p.forComparing(p.raw[line:])) {
			break
		}
		if p.beginsMessage(line) {
			echo = line
		}
	}
	return e.showUpTo(p, echo)
}

// isSuspect reports whether another attempt has printed a text, and none that has printed it is known to have succeeded.
func (e *echoes) isSuspect(p *printout, text []byte) (isSuspect bool) {
	for _, o := range e.originals {
		if o != p && bytes.Contains(o.text, text) {
			if o.succeeded {
				return false
			}
			isSuspect = true
		}
	}
	return isSuspect
}

// release returns all that is held back of an attempt's output.
func (e *echoes) release(p *printout) []byte { return e.showUpTo(p, len(p.raw)) }

func (e *echoes) showUpTo(p *printout, end int) []byte {
	due := p.raw[p.shown:end]
	p.shown = end
	if len(due) > 0 && !slices.Contains(e.originals, p) {
		e.originals = append(e.originals[max(len(e.originals)+1-maxOriginals, 0):], p)
	}
	return due
}

// hide drops the held output of an attempt that has failed, if that is the traceback with which another one ends. A terminal also loses
// any other text, if the whole output is the same. It reports whether it has dropped something.
func (e *echoes) hide(p *printout, atTerminal bool) bool {
	held := p.forComparing(p.held())
	isTraceback := bytes.Contains(held, []byte("\n ")) || bytes.Contains(held, []byte("\n\t"))
	isOriginal := func(o *printout) bool {
		if o == p || o.tooLong {
			return false
		}
		return isTraceback && bytes.HasSuffix(o.text, held) || atTerminal && bytes.Equal(o.text, p.text)
	}
	if len(p.held()) == 0 || !slices.ContainsFunc(e.originals, isOriginal) {
		return false
	}
	p.shown = len(p.raw)
	e.hidden++
	e.originals = slices.DeleteFunc(e.originals, func(o *printout) bool { return o == p })
	return true
}

// sayHidden says how many errors were left out. The calm form groups the failures by their causes instead.
func (e *echoes) sayHidden(r *report.Reporter) {
	if e.hidden > 0 {
		r.Detail("lanjobs: %s printed the same as an earlier one.", wording.Count(e.hidden, "more failed attempt"))
	}
}
