package task

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
)

// CannotBecome says why a job that was submitted with s cannot go on with another spec, or returns "" if it can. An update may change how
// the work is done. It may not change what the job's records refer to: its stages, their shards and their keys. Apply calls it, so a released
// level keeps its conditions.
func (s *Spec) CannotBecome(to *Spec) string {
	name := func(st StageSpec) string { return st.Name }
	why := cmp.Or(
		differs("name", s.Name, to.Name),
		differs("queue", cmp.Or(s.Queue, DefaultQueue), cmp.Or(to.Queue, DefaultQueue)),
		differs("priority", s.Priority, to.Priority),
		differs("idempotency_key", s.IdempotencyKey, to.IdempotencyKey),
		changed("key_window", s.KeyWindow, to.KeyWindow),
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
		differs("the number of shards", s.Shards, to.Shards),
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

// changed is like differs, for values that people would not recognise.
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
