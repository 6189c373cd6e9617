package syncer

import (
	"testing"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
)

const sameOutput = "same"

// newRewritingSweep returns three rows that all name a file which was there before their first run.
func newRewritingSweep(t *testing.T) *sweep {
	s := newSweep(t, 1)
	s.rows = []string{"a", "b", "c"}
	s.mayBeOutputs = map[string]task.Sum{"all.out": filestore.SumOfText(sameOutput)}
	return s
}

// syncWhileWriting is a run during which that file gets some contents, one before each step of the job. The last one stays.
func (s *sweep) syncWhileWriting(contents ...string) {
	s.write("all.out", sameOutput)
	s.runs = 0
	step := 0
	s.between = func() error {
		if s.runs > 0 {
			s.write("all.out", contents[min(step, len(contents)-1)])
			step++
		}
		return nil
	}
	_, err := s.sync()
	s.must(err)
}

// A generator outside the job empties an input just as a task empties its output, and rows that have read it so must not count.
func TestFileThatTheCommandWritesAgain(t *testing.T) {
	for name, c := range map[string]struct {
		contents []string
		wantRuns []int
	}{
		"with the same content":       {[]string{sameOutput}, []int{3, 3, 0}},
		"empty while a row ends":      {[]string{sameOutput, "", sameOutput}, []int{3, 3, 2}},
		"empty while all rows end":    {[]string{"", "", "", sameOutput}, []int{3, 3, 3}},
		"empty at the end of the job": {[]string{""}, []int{3, 3, 3}},
		"edited, and the edit undone": {[]string{"edit", sameOutput}, []int{3, 3, 3}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newRewritingSweep(t)
			for run, want := range c.wantRuns {
				s.syncWhileWriting(c.contents...)
				if s.runs != want {
					t.Fatalf("run %d has started %d rows, want %d\n%s", run+1, s.runs, want, &s.said)
				}
			}
		})
	}
}
