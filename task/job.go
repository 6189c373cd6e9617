package task

import (
	"cmp"
	"fmt"
	"io/fs"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"lanjobs/task/text/paste"
)

// Spec is a parsed and validated job file, with all defaults filled in. The cluster stores the JSON of each distinct spec once, so later
// versions may add fields but not remove them. A new field is left out of the JSON while it is zero, and has a row in Features.
type Spec struct {
	Name           string      `json:"name"`
	Description    string      `json:"description,omitempty"`
	Labels         []KV        `json:"labels,omitempty"` // sorted by name
	Queue          string      `json:"queue"`
	Priority       int         `json:"priority"`
	IdempotencyKey string      `json:"idempotency_key,omitempty"`
	KeyWindow      Millis      `json:"key_window,omitempty"`
	Schedule       *Schedule   `json:"schedule,omitempty"`     // nil: the job runs once, now
	Deadline       Millis      `json:"deadline,omitempty"`     // time limit of the whole job, counted from its first start; 0 means no limit
	StartWithin    Millis      `json:"start_within,omitempty"` // the job expires if it has not started this long after its submit; 0 = never
	Notify         string      `json:"notify,omitempty"`       // the channel that gets a message when the job ends
	Retain         Millis      `json:"retain"`
	Files          []File      `json:"files,omitempty"` // input files that every stage gets
	Home           Home        `json:"home,omitzero"`
	Dir            string      `json:"-"`                // the folder with the input files; only the submitting command knows it
	Stages         []StageSpec `json:"stages"`           // in dependency order
	Source         string      `json:"source,omitempty"` // the job file as submitted

	FromCommand bool   `json:"from_command,omitempty"` // the job was typed after "run --"
	Reader      Reader `json:"reader,omitempty"`       // set by the submit of a command that waits for the output; see HasReader

	// FromRun says that lanjobs run has submitted the job, so a retry that waits fails unless it can write all results.
	FromRun bool `json:"from_run,omitempty"`
	// StartsNoFollowers says that the job's success starts no schedule that has its name in "after". A typed --sync sets it.
	StartsNoFollowers bool `json:"starts_no_followers,omitempty"`
	// KeepsResults says that the job has results, and that its file has no retain. It then outlives Retain until its results have been
	// downloaded. Of the runs of a schedule, only the newest success does.
	KeepsResults bool `json:"keeps_results,omitempty"`
	// Umask is that of the caller of a typed command, if it hides files from others. The tasks get it in addition to their node's.
	Umask fs.FileMode `json:"umask,omitempty"`
	// Recipe names the recipe that Source is. It is set only for a job with an idempotency key (package given).
	Recipe string `json:"recipe,omitempty"`

	// Line is the command line that made the schedule. Commands show it, and schedule edit parses it, so its syntax is a stored format
	// (package runline). Read it through package origin.
	Line   string `json:"line,omitempty"`
	Parent Parent `json:"parent,omitzero"`

	Params []Param `json:"params,omitempty"` // in the order of the job file

	Target Fence `json:"target,omitempty"` // of an exec: the attempt beside which it runs

	// Origins has the paths of the input files and folders that are not in Dir, by their names in the job. Like Dir, it is not stored.
	Origins map[string]string `json:"-"`
	Into    string            `json:"-"` // the folder for the results, if the submitting command does not write them into the current one
	BuiltIn bool              `json:"-"` // the job is a recipe
	// Incidental has the input files that are sent only because a node_modules keeps its hidden folders. They outdate no result of --sync.
	Incidental map[string]bool `json:"-"`
}

type JobState string

// The job states; all but pending and running are final.
const (
	JobPending   JobState = "pending" // no shard has started yet
	JobRunning   JobState = "running"
	JobSucceeded JobState = "succeeded"
	JobPartial   JobState = "partial" // not all shards succeeded, but enough for success.at_least
	JobFailed    JobState = "failed"
	JobCancelled JobState = "cancelled"
	JobExpired   JobState = "expired" // the job missed its start_within or deadline limit
)

// JobStates lists all states of a job.
var JobStates = []JobState{JobPending, JobRunning, JobSucceeded, JobPartial, JobFailed, JobCancelled, JobExpired}

// Final reports whether the state never changes again (except by a person's retry).
func (s JobState) Final() bool { return s != JobPending && s != JobRunning }

// CannotBecome says why a job that was submitted with s cannot go on with another spec, or returns "" if it can. An update may change how
// the work is done. It may not change what the job's records refer to: its stages, their shards and their keys. Apply calls it, so a released
// level keeps its conditions. Callers that accept a lower success.at_least use WithAtLeastOf first.
func (s *Spec) CannotBecome(to *Spec) string {
	name := func(st StageSpec) string { return st.Name }
	why := cmp.Or(
		differs("name", s.Name, to.Name),
		differs("queue", cmp.Or(s.Queue, DefaultQueue), cmp.Or(to.Queue, DefaultQueue)),
		differs("priority", s.Priority, to.Priority),
		differs("idempotency_key", s.IdempotencyKey, to.IdempotencyKey),
		changed("key_window", s.KeyWindow, to.KeyWindow),
		changed("target", s.Target, to.Target),
		differs("the list of stages", Map(s.Stages, name), Map(to.Stages, name)))
	for i := 0; why == "" && i < len(s.Stages); i++ {
		why = s.Stages[i].cannotBecome(&to.Stages[i])
		if why != "" && len(s.Stages) > 1 {
			why = "stage " + s.Stages[i].Name + ": " + why
		}
	}
	return why
}

func (s *StageSpec) cannotBecome(to *StageSpec) string {
	switch {
	case len(s.Results) > 0 && len(to.Results) == 0:
		return "results was removed"
	case len(s.Reports) > 0 && len(to.Reports) == 0:
		return "reports was removed"
	case len(s.CheckpointFiles) > 0 && len(to.CheckpointFiles) == 0:
		return "checkpoint_files was removed"
	case s.Broadcast && to.Broadcast && !reflect.DeepEqual(orNil(s.Require), orNil(to.Require)):
		return "the broadcast requires other machines"
	}
	return cmp.Or(
		differs("needs", orNil(s.Needs), orNil(to.Needs)),
		differs("when", s.When, to.When),
		differs("broadcast", s.Broadcast, to.Broadcast),
		differs("shards.from", s.ShardsFrom, to.ShardsFrom),
		differs("shards.size", s.Size, to.Size),
		differs("the header of the table", orNil(s.Columns), orNil(to.Columns)),
		OtherItems(s.Items, to.Items),
		changed("shards.range or its size", s.Range, to.Range),
		differs("the number of tasks", s.Shards, to.Shards),
		changed("shards.weights", orNil(s.Weights), orNil(to.Weights)),
		differs("shards.weights", s.WeightColumn, to.WeightColumn),
		differs("shard_key", s.ShardKey, to.ShardKey),
		changed("success", s.Success, to.Success))
}

// OtherItems names the first difference between two lists of items, or returns "" if they are equal.
func OtherItems(was, is []string) string {
	i := 0
	for i < len(was) && i < len(is) && was[i] == is[i] {
		i++
	}
	switch {
	case i < len(is) && i < len(was) && !slices.Contains(was, is[i]) && !slices.Contains(is, was[i]):
		return fmt.Sprintf("item %d was %.80q and is now %.80q", i+1, was[i], is[i])
	case i < len(is) && !slices.Contains(was[i:], is[i]):
		return fmt.Sprintf("the item %.80q is not in the job", is[i])
	case i < len(was) && !slices.Contains(is[i:], was[i]):
		return fmt.Sprintf("the item %.80q is gone", was[i])
	case i < len(was):
		return fmt.Sprintf("the items have another order, from item %d on", i+1)
	}
	return ""
}

// differs describes a change of a key with both values, or returns "" if they are equal.
func differs[T any](key string, was, is T) string {
	if reflect.DeepEqual(was, is) {
		return ""
	}
	return fmt.Sprintf("%s was %.200s and is now %.200s", key, cmp.Or(fmt.Sprint(was), "not set"), cmp.Or(fmt.Sprint(is), "not set"))
}

// changed returns "KEY has changed", or "" if the values are equal. It is for values that people would not recognise.
func changed[T any](key string, was, is T) string {
	if reflect.DeepEqual(was, is) {
		return ""
	}
	return key + " has changed"
}

// orNil makes empty lists equal.
func orNil[T any](list []T) []T {
	if len(list) == 0 {
		return nil
	}
	return list
}

// UpdateRefused returns the error for an update that changes too much. why is the result of CannotBecome.
func UpdateRefused(job JobID, why string) *Problem {
	return NewProblem(ErrConflict, fmt.Sprintf("job %s cannot be updated: %s. Nothing was changed.", job, why),
		"An update corrects the script, files and settings of the same stages and items. Undo that change, or submit a new job.")
}

// NotFinished returns the error for an attempt to delete a job that has not ended.
func NotFinished(id JobID, name string, state JobState) *Problem {
	return NewProblem(ErrConflict, name+" "+string(id)+" is still "+string(state)+", and only a finished job can be deleted. Nothing was deleted.",
		"Stop it first: "+paste.Command("lanjobs cancel --wait %s", id))
}

// KeepReason says why a clean-up keeps an old job.
type KeepReason string

// The values of KeepReason.
const (
	KeepUnfinished KeepReason = "unfinished" // the job has not ended, or the scheduled run that has submitted it
	KeepUnfetched  KeepReason = "unfetched"  // nobody has fetched its results
	KeepKey        KeepReason = "key"        // its idempotency key or its shard keys still count
	KeepAlert      KeepReason = "alert"      // an alert reports its failure
	KeepLatestRun  KeepReason = "latest_run" // it is the latest run of a schedule
	KeepClock      KeepReason = "clock"      // it is old by the wall clock, but not by the cluster uptime
)

// WithoutItems returns a copy of the spec whose stages have no lists of items.
func (s *Spec) WithoutItems() *Spec {
	out := *s
	out.Stages = slices.Clone(s.Stages)
	for i := range out.Stages {
		out.Stages[i].Items = nil
	}
	return &out
}

// slowRate is how many bytes of a job are assumed to reach all members in a second, on poor Wi-Fi.
const slowRate = 64 << 10

// TimeToSend returns the time, in whole seconds, that a request with so many bytes gets in addition to that of a small one.
func TimeToSend(bytes int) time.Duration { return time.Duration(bytes/slowRate) * time.Second }

// IsASCII reports whether a text has only ASCII. It needs no Unicode tables, so Apply may call it.
func IsASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf })
}
