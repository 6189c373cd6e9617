package screen

import (
	"io"
	"sync"
	"time"
)

// pipeQuiet is how long the status line stays away after a write to a pipe, whose reader may print to the same terminal.
const pipeQuiet = 300 * time.Millisecond

// StatusLine is one line at the end of a terminal's text that is redrawn in place. It makes way for everything else that the command prints.
//
// The cursor stays at the start of the line, and erasing clears everything behind the cursor. So no line is counted, and nothing remains
// when a window that became narrower has wrapped the line.
type StatusLine struct {
	screen   *Screen
	terminal io.Writer

	mu      sync.Mutex
	text    string
	drawn   bool
	midLine bool        // other text on the terminal has not ended its line
	piped   bool        // the reader of standard output may have printed, so the cursor may be anywhere
	writes  int         // counts the writes to that pipe
	away    bool        // the last of them has not returned, or not pipeQuiet ago
	quiet   *time.Timer // ends that time
}

// StatusLine returns the status line of a screen whose standard error is a terminal. The first call replaces Stdout and Stderr, so it must
// come before other goroutines use them.
func (s *Screen) StatusLine() *StatusLine {
	if s.status == nil {
		s.status = &StatusLine{screen: s, terminal: s.Stderr}
		s.Stderr = aboveStatus{s.status, s.Stderr}
		if s.OutTTY {
			s.Stdout = aboveStatus{s.status, s.Stdout}
		} else if s.OutPipe {
			s.Stdout = pipeBesideStatus{s.status, s.Stdout}
		}
	}
	return s.status
}

// Begin says that the cursor is at the start of a line. After a question it is, although the command has not ended that line itself.
func (l *StatusLine) Begin() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.midLine = false
}

// Set shows a text that fits into one line. "" removes the line.
func (l *StatusLine) Set(text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text = text
	if !l.draw() {
		l.erase()
	}
}

// draw shows the line if nothing is in its way, and reports whether it did. The caller holds mu.
func (l *StatusLine) draw() bool {
	if l.text == "" || l.midLine || l.away || l.background() {
		return false
	}
	// Save the cursor, turn wrapping off, and undo both after the text.
	_, _ = io.WriteString(l.terminal, l.home()+"\x1b7\x1b[?7l"+l.text+"\x1b[J\x1b[?7h\x1b8") // nothing depends on the line
	l.drawn = true
	return true
}

// erase removes the line. The caller holds mu.
func (l *StatusLine) erase() {
	if l.drawn && !l.background() {
		_, _ = io.WriteString(l.terminal, l.home()+"\x1b[J")
	}
	l.drawn = false
}

// home returns what takes the cursor back after the terminal has echoed a key, such as ^C.
func (l *StatusLine) home() string {
	if l.piped {
		return ""
	}
	return "\r"
}

func (l *StatusLine) background() bool { return l.screen.Background != nil && l.screen.Background() }

// aboveStatus writes to the terminal above the status line.
type aboveStatus struct {
	line *StatusLine
	out  io.Writer
}

func (w aboveStatus) Write(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	w.line.mu.Lock()
	defer w.line.mu.Unlock()
	w.line.erase()
	n, err := w.out.Write(b)
	w.line.midLine = b[len(b)-1] != '\n'
	w.line.draw()
	return n, err
}

// pipeBesideStatus writes to a pipe, and removes the status line meanwhile.
type pipeBesideStatus struct {
	line *StatusLine
	out  io.Writer
}

func (w pipeBesideStatus) Write(b []byte) (int, error) {
	l := w.line
	l.mu.Lock()
	l.erase()
	l.piped = true
	l.away = true
	l.writes = l.writes + 1
	this := l.writes
	if l.quiet != nil {
		l.quiet.Stop()
	}
	l.mu.Unlock()
	n, err := w.out.Write(b) // without the lock, because it blocks for as long as nobody reads
	l.mu.Lock()
	defer l.mu.Unlock()
	l.quiet = time.AfterFunc(pipeQuiet, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.writes == this {
			l.away = false
			l.draw()
		}
	})
	return n, err
}
