package jobfile

import (
	"slices"

	"lanjobs/task"
	"lanjobs/task/text/duration"
)

// remarks collects the notes that come up while a job is read.
type remarks struct {
	slips   []string            // about text that is probably read differently from how its author means it
	leftOut []string            // about files that are not sent or not compared
	namesIn map[string][]string // the files that a note of leftOut is about, if a pattern leaves them out
}

func (r *remarks) addSlip(note string) { r.slips = append(r.slips, note) }

func (r *remarks) addLeftOut(note string) { r.leftOut = append(r.leftOut, note) }

// addOmissions remembers what the patterns of a key leave out, for the notes of the job. found has the sorted files that they match.
func (r *remarks) addOmissions(omitted []task.Omission, found []string) {
	omitted = task.StillOmitted(omitted, found)
	for len(omitted) > 0 {
		why := omitted[0].Why
		alike := slices.DeleteFunc(slices.Clone(omitted), func(o task.Omission) bool { return o.Why != why })
		omitted = slices.DeleteFunc(omitted, func(o task.Omission) bool { return o.Why == why })
		note := "left out: " + task.ShowOmissions(alike)[0]
		if slices.Contains(r.leftOut, note) {
			continue
		}
		r.addLeftOut(note)
		if r.namesIn == nil {
			r.namesIn = map[string][]string{}
		}
		r.namesIn[note] = task.Map(alike, func(o task.Omission) string { return o.Name })
	}
}

// ageNotes is for a time to keep something that is written in minutes, and may be meant as months.
func ageNotes(places keyPlaces) (out []string) {
	for _, k := range keysIn(inTop) {
		written := places[k.name]
		if !k.isAge || written == nil {
			continue
		}
		if note := duration.MonthsNote(written.Value); note != "" {
			out = append(out, k.name+" "+note)
		}
	}
	return out
}
