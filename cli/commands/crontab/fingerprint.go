package crontab

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/origin"
)

// fingerprint identifies the line from which a schedule was made, wherever it stands in its crontab and however the schedule has changed since.
type fingerprint struct {
	owner                   string
	command, time, settings string // digests
}

func (t *target) owner() string { return t.user + "@" + t.machine }

func (t *target) fingerprintOf(l *line) fingerprint {
	settings := maps.Clone(l.settings)
	maps.DeleteFunc(settings, func(name, _ string) bool { return name == "CRON_TZ" || strings.HasPrefix(name, "MAIL") })
	return fingerprint{
		owner:    t.owner(),
		command:  digest(4, l.script, l.input),
		time:     digest(2, l.when, l.settings["CRON_TZ"]),
		settings: digest(2, settings),
	}
}

// firstFingerprintOf returns the fingerprint that version 0.7.0 gave to a line.
func (t *target) firstFingerprintOf(l *line) fingerprint {
	return t.fingerprintOf(cmp.Or(l.asCronie, l))
}

// digest returns a hash of values. It is short, because viewers see labels and must not be able to test guesses of a password with it.
func digest(size int, values ...any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", values))
	return hex.EncodeToString(sum[:size])
}

func (f fingerprint) labels() map[string]string {
	return map[string]string{origin.CrontabLabel: f.owner, origin.CrontabLineLabel: f.command + "-" + f.time + "-" + f.settings}
}

// fingerprintIn returns the fingerprint in the labels of a schedule, or the zero value.
func fingerprintIn(labels []task.KV) fingerprint {
	values := map[string]string{}
	for _, label := range labels {
		values[label.Name] = label.Value
	}
	digests := strings.Split(values[origin.CrontabLineLabel], "-")
	if len(digests) != 3 {
		return fingerprint{}
	}
	return fingerprint{owner: values[origin.CrontabLabel], command: digests[0], time: digests[1], settings: digests[2]}
}

// match is a schedule that was made from a line with the same command.
type match struct {
	schedule               *apitype.ScheduleView
	sameTime, sameSettings bool
}

// pair finds the schedules that earlier imports have made of the lines. Each schedule stands for one line at most, and closer matches
// go first. rest has the schedules from this crontab that no line matches.
func (t *target) pair(lines []*line, schedules []apitype.ScheduleView) (matches map[*line]match, rest []*apitype.ScheduleView) {
	schedules = slices.Clone(schedules)
	slices.SortStableFunc(schedules, func(a, b apitype.ScheduleView) int { return a.Created.Compare(b.Created) }) // equal lines keep their names
	byCommand := map[string][]*apitype.ScheduleView{}
	for i, s := range schedules {
		if from := fingerprintIn(s.Labels); from.owner == t.owner() {
			byCommand[from.command] = append(byCommand[from.command], &schedules[i])
			rest = append(rest, &schedules[i])
		}
	}
	matches = map[*line]match{}
	for _, isCloseEnough := range []func(match) bool{
		func(m match) bool { return m.sameTime && m.sameSettings },
		func(m match) bool { return m.sameTime },
		func(m match) bool { return m.sameSettings },
		func(match) bool { return true },
	} {
		for _, l := range lines {
			if _, isPaired := matches[l]; isPaired || l.refusal != nil {
				continue
			}
			for _, s := range slices.Concat(byCommand[t.fingerprintOf(l).command], byCommand[t.firstFingerprintOf(l).command]) {
				place := slices.Index(rest, s)
				if m := t.compare(l, s); place >= 0 && isCloseEnough(m) {
					matches[l] = m
					rest = slices.Delete(rest, place, place+1)
					break
				}
			}
		}
	}
	return matches, rest
}

func (t *target) compare(l *line, s *apitype.ScheduleView) match {
	now := t.fingerprintOf(l)
	first := t.firstFingerprintOf(l)
	then := fingerprintIn(s.Labels)
	wasEditedToMatch := s.Schedule.Cron == l.when && s.Schedule.Timezone == t.zoneOf(l)
	return match{
		schedule:     s,
		sameTime:     then.time == now.time || then.time == first.time || wasEditedToMatch,
		sameSettings: then.settings == now.settings || then.settings == first.settings,
	}
}
