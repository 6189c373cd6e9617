package follow

import (
	"bytes"
	"slices"

	"lanjobs/task"
)

// Limits of the memory for comparing output.
const (
	maxEchoBytes = 16 << 10 // longer output is always shown
	maxOriginals = 64       // beyond that, the oldest is forgotten
)

// echoes finds failed attempts whose whole output a person has just seen from another attempt, as after a mistake in the script. It compares
// complete lines, so it does not matter in which pieces the output arrives.
type echoes struct {
	originals []*printout // what the terminal has shown
	hidden    int
}

// printout is what one attempt has printed so far.
type printout struct {
	raw       []byte
	text      []byte // raw without the name of the attempt
	tooLong   bool
	succeeded bool
}

func (p *printout) add(data []byte, attempt task.Fence) {
	p.tooLong = p.tooLong || len(p.raw)+len(data) > maxEchoBytes
	if !p.tooLong {
		p.raw = append(p.raw, data...)
		p.text = withoutAttempt(p.raw, string(attempt.Execution()))
	}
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

// suspect reports whether an attempt has so far only repeated another one, and no attempt that began like this is known to have succeeded.
func (e *echoes) suspect(p *printout) (suspect bool) {
	lines := p.text[:bytes.LastIndexByte(p.text, '\n')+1]
	for _, o := range e.originals {
		if o != p && bytes.HasPrefix(o.text, lines) {
			if o.succeeded && len(lines) > 0 {
				return false
			}
			suspect = true
		}
	}
	return suspect && !p.tooLong
}

// shown notes that the terminal has shown an attempt's output.
func (e *echoes) shown(p *printout) {
	if !slices.Contains(e.originals, p) {
		e.originals = append(e.originals[max(len(e.originals)+1-maxOriginals, 0):], p)
	}
}

// hide reports whether to leave out the suspect output of an attempt that has failed.
func (e *echoes) hide(p *printout) bool {
	repeats := slices.ContainsFunc(e.originals, func(o *printout) bool { return o != p && !o.tooLong && bytes.Equal(o.text, p.text) })
	if repeats {
		e.hidden++
		e.originals = slices.DeleteFunc(e.originals, func(o *printout) bool { return o == p })
	}
	return repeats
}
