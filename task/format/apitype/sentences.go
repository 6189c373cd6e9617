package apitype

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/wording"
)

// This file is the decoder of the API's released sentences, with the words that their writers must use. Scripts look for "shard" and "dead"
// in them, while a person reads "task" and "failed". The ledger gives no fields for most of these sentences. Where a view has
// fields, build the text from those, as ShardView.Failure does.

// Dead is the reason of a shard that has failed permanently. how is empty if no attempt has ended.
func Dead(how string) string { return labelled("dead", how) }

// CutDead reverses Dead, and reports whether the reason was one of those. It returns any other reason as it is.
func CutDead(why string) (how string, isDead bool) {
	if why == Dead("") {
		return "", true
	}
	return strings.CutPrefix(why, "dead: ")
}

func labelled(label, text string) string {
	if text == "" {
		return label
	}
	return label + ": " + text
}

// AttemptsUsed follows the end of an attempt, and says how many of the allowed attempts have failed.
func AttemptsUsed(failures, allowed int) string {
	if failures == 0 {
		return ""
	}
	return fmt.Sprintf(" (%d of %d attempts used)", failures, allowed)
}

// Failure says how a failed shard has ended: "exit 1 on pc-win (3 of 3 attempts used)". It is "" if no attempt has ended.
func (s *ShardView) Failure() string {
	if s.Last == "" {
		return ""
	}
	return s.Last + AttemptsUsed(s.Failures, s.Attempts)
}

// Cause returns Last without its machine, so that the same error on another machine is the same text.
func (s *ShardView) Cause() string { return strings.Replace(s.Last, " on "+s.NodeName, "", 1) }

// WhyForPeople returns Why in the words of a person. It leaves the end of the last attempt as it is, because that may quote the user's
// text.
func (s *ShardView) WhyForPeople() string {
	if s.State == task.ShardFailed.String() {
		return labelled("failed", s.Failure())
	}
	before, after, quotesLast := strings.Cut(s.Why, s.Last)
	if s.Last == "" || !quotesLast {
		return ForPeople(s.Why)
	}
	return ForPeople(before) + s.Last + ForPeople(after)
}

// DeadShards is the clause of JobView.Note that counts the failed shards of a job that still runs. Released commands look for these words.
func DeadShards(count int) string { return wording.Count(count, "dead shard") }

// NoteWith returns Note with another clause in the place of DeadShards. An empty one removes it.
func (j *JobView) NoteWith(clause string) string {
	const separator = "; "
	clauses := strings.Split(j.Note, separator)
	place := slices.Index(clauses, DeadShards(j.Shards.Failed))
	switch {
	case place < 0:
	case clause == "":
		clauses = slices.Delete(clauses, place, place+1)
	default:
		clauses[place] = clause
	}
	return strings.Join(clauses, separator)
}

// LastingWarnings returns Warnings without AskedWarnings, for a person who looks at a job later.
func (j *JobView) LastingWarnings() []string {
	return slices.DeleteFunc(slices.Clone(j.Warnings), func(text string) bool { return slices.Contains(j.AskedWarnings, text) })
}

// NoteWithoutLabel returns Note without a start such as "no machine: ". The reply to a submit gives the same reason under another label.
func (j *JobView) NoteWithoutLabel() (reason string, hasLabel bool) {
	_, reason, hasLabel = strings.Cut(j.Note, ": ")
	return reason, hasLabel
}

// shardInProse matches the word where a stored sentence uses it, and not in a name such as shards.from or shard_key.
var shardInProse = lazy.Regexp(`((?:^|[ (])(?:\d+|the|its|this|one|no|own|many|finished|failed|on) )shard(s?(?:[ ,;)]|\.?$))`)

// beforeUsersText matches the words after which a sentence may quote an item, a file name or the error of a task.
var beforeUsersText = lazy.Regexp(`"|retry in |was stopped: |runs again after |has not failed on: |failed: (?:\d+ of \d+ (?:shards|tasks) of )?`)

// ForPeople returns a sentence in the words of a person. One about a failure goes on with the user's own text, so only its start changes.
func ForPeople(sentence string) string {
	if how, isDead := CutDead(sentence); isDead {
		return labelled("failed", how)
	}
	end := len(sentence)
	match := beforeUsersText().FindStringIndex(sentence)
	if match != nil {
		end = match[1]
	}
	return shardInProse().ReplaceAllString(sentence[:end], "${1}task${2}") + sentence[end:]
}

// Unmet returns what a machine has lacked, from the event with which it has given a shard back.
func Unmet(e task.Event) string {
	label := task.Outcome{End: task.EndUnmet}.String()
	return strings.TrimPrefix(e.Reason, label)
}
