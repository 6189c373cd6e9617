package report

import (
	"fmt"

	"lanjobs/cli/terminal/screen"
)

// progress is what the last line of a terminal shows while a command works.
type progress struct {
	line   *screen.StatusLine // nil until something is shown
	latest string             // the newest fact that passes through the line
	hasBar bool
}

// Progress reports what happens right now. The calm form shows it in the progress line, until the next fact replaces it.
func (r *Reporter) Progress(format string, args ...any) {
	if !r.Calm() {
		r.Note(format, args...)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.progress.latest = screen.OneLine(fmt.Sprintf(format, args...))
	if !r.progress.hasBar {
		r.draw(r.Screen.Err().ClipLine(r.progress.latest))
	}
}

// Latest returns the newest progress, for a bar that has room for it.
func (r *Reporter) Latest() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.progress.latest
}

// Bar puts a progress bar into the progress line.
func (r *Reporter) Bar(text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.progress.hasBar = true
	r.draw(text)
}

// EndProgress removes the progress line.
func (r *Reporter) EndProgress() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.progress.line != nil {
		r.progress.line.Set("")
	}
	r.progress = progress{}
}

// draw shows a text in the progress line. The caller holds mu.
func (r *Reporter) draw(text string) {
	if r.Screen.Quiet {
		return
	}
	if r.progress.line == nil {
		r.progress.line = r.Screen.StatusLine()
	}
	r.progress.line.Set(text)
}
