package report

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/cli/terminal/screen"
)

// Reporter takes the facts of one command. Its methods may be called from several goroutines.
type Reporter struct {
	Screen *screen.Screen

	showsOutput atomic.Bool
	hasCause    atomic.Bool
	hasAdvised  atomic.Bool // see Hint

	mu        sync.Mutex
	lastLine  string
	warned    map[string]bool // see WarnOnce
	progress  progress
	standing  []Standing
	delivered deliveries
}

// New returns a reporter that writes to the standard error of a screen.
func New(s *screen.Screen) *Reporter { return &Reporter{Screen: s} }

// Calm reports whether standard error gets the calm form.
func (r *Reporter) Calm() bool { return r.Screen.ErrTTY && !r.Screen.Verbose }

// Detail reports something that lanjobs has handled by itself. The calm form leaves it out.
func (r *Reporter) Detail(format string, args ...any) {
	if !r.Calm() {
		r.Note(format, args...)
	}
}

// Note reports something that may change what the user does next. Only --quiet hides it.
func (r *Reporter) Note(format string, args ...any) {
	if !r.Screen.Quiet {
		r.Warn(format, args...)
	}
}

// Warn reports something that the user must learn even with --quiet, such as a doubt about their data.
func (r *Reporter) Warn(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	lines := r.Screen.Err().Wrap(text)
	r.mu.Lock() // the first progress line replaces Screen.Stderr
	defer r.mu.Unlock()
	r.lastLine = text
	fmt.Fprintln(r.Screen.Stderr, strings.Join(lines, "\n"))
}

// WarnOnce prints a warning, unless it has printed the same text before.
func (r *Reporter) WarnOnce(text string) {
	r.mu.Lock()
	isRepeated := r.warned[text]
	if r.warned == nil {
		r.warned = map[string]bool{}
	}
	r.warned[text] = true
	r.mu.Unlock()
	if !isRepeated {
		r.Warn("%s", text)
	}
}

// HasJustSaid reports whether the last line has a text in it.
func (r *Reporter) HasJustSaid(text string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return strings.Contains(r.lastLine, text)
}

// Now returns the time of day with which a line of a log begins.
func (r *Reporter) Now() string { return r.Screen.Clock.Wall().Local().Format(time.TimeOnly) }
