package task

import (
	"strings"
	"unicode/utf8"
)

// This file has the features for people who do not name things in ASCII.

// IsASCII reports whether a text has only ASCII. It needs no Unicode tables, so Apply may call it.
func IsASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf })
}

// FitHeadings removes the headings from a spec if a cluster of that level cannot store them. Its tables then print the names of the columns.
func (s *Spec) FitHeadings(level int) {
	if level >= KeptHeadings.Level {
		return
	}
	for i := range s.Stages {
		s.Stages[i].Headings = nil
	}
}

// ShownColumns returns what a table prints above each of the stage's columns.
func (s *StageSpec) ShownColumns() []string {
	if len(s.Headings) == len(s.Columns) {
		return s.Headings
	}
	return s.Columns
}
