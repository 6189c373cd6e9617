package commands

import (
	"strings"
	"testing"

	"lanjobs/task"
)

func TestQuietHidesTheDoubtsOfAJob(t *testing.T) {
	b := newFakeMachine(t)
	j := b.api.add(task.Spec{Name: "tidy"})
	j.view.State = task.JobSucceeded
	j.view.Doubts = []string{"a.txt is gone"}
	b.notesOnlyIf(true, "lanjobs wait tidy", "a.txt is gone")
	b.notesOnlyIf(false, "lanjobs wait -q tidy", "a.txt is gone")
}

func TestShowKeepsTheLinesThatAScriptKnows(t *testing.T) {
	const repeat, doubt = "it ran again", "a.txt is gone"
	for name, c := range map[string]struct{ isTerminal, isScripted, wantsRepeat, wantsDoubt bool }{
		"a pipe":                 {wantsRepeat: true},
		"a script at a terminal": {isTerminal: true, isScripted: true, wantsRepeat: true, wantsDoubt: true},
		"a person":               {isTerminal: true, wantsDoubt: true},
	} {
		b := newFakeMachine(t)
		b.w.Screen.OutTTY, b.w.Screen.Scripted = c.isTerminal, c.isScripted
		j := b.api.add(task.Spec{Name: "tidy"})
		j.view.Warnings, j.view.AskedWarnings, j.view.Doubts = []string{repeat}, []string{repeat}, []string{doubt}
		b.types("lanjobs show tidy")
		if shown := b.out.String(); strings.Contains(shown, repeat) != c.wantsRepeat || strings.Contains(shown, doubt) != c.wantsDoubt {
			t.Errorf("%s wants the warning: %t, and the note: %t\n%s", name, c.wantsRepeat, c.wantsDoubt, b.transcript())
		}
	}
}
