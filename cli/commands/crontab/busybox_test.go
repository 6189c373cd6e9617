package crontab

import (
	"strings"
	"testing"

	"lanjobs/task"
)

// TestImportedLinesDoWhatBusyBoxDoes compares the lines without a note with the real crond.
func TestNotesUnderBusyBox(t *testing.T) {
	for crontab, want := range map[string]string{
		"0 3 * * 1-7 backup # it's late":    "",
		"SHELL=/bin/ash\n@daily backup a#b": "",
		"0 3 * * */7 backup \\":             "",
		"0 3 * * * backup $(date +%F)":      "no meaning",
		"0 3 * * 5-7 backup":                "every day",
		"0 3 * * * backup /tank/#recycle":   "whole command",
		"0 3 * * * backup 'a #b'":           "whole command",
		"TO=/mnt\n0 3 * * * backup":         "gets TO",
		"PATH=/opt\n0 3 * * * backup":       "PATH first",
	} {
		h := newHouse()
		h.dialect = busyBox
		p := h.add(crontab)
		if notes := p.notes(); p.exitStatus() != nil || !strings.Contains(notes, want) || want == "" && notes != "" {
			t.Fatalf("%q: notes %q, want %q", crontab, notes, want)
		}
		spec := p.items[0].spec
		isWhole := strings.HasSuffix(strings.TrimSuffix(crontab, `\`), h.script(spec.Name))
		if !isWhole || spec.Schedule.Overlap != task.OverlapSkip {
			t.Errorf("%q: %+v runs %s", crontab, spec.Schedule, h.script(spec.Name))
		}
	}
}
