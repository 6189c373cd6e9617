package why

import (
	"fmt"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// unsaved says what the checkpoints of a stage leave behind. It returns "" if that is no longer so.
func unsaved(j *fsm.Job, stage int, who string) string {
	shards := j.UnsavedShards(stage)
	spec := &j.Spec.Stages[stage]
	switch {
	case shards.Count == 0:
		return ""
	case !shards.Resumed:
		return fmt.Sprintf("the checkpoints of %s do not include %s, which an interruption would lose. %s", who, unsavedName(shards.Unsaved), howToSave(spec, shards.Unsaved))
	}
	if j.Stages[stage].Len() > 1 {
		who = fmt.Sprintf("task %d of %s", shards.First, who)
	}
	text := fmt.Sprintf("%s has resumed from a checkpoint without %s, so its result may be incomplete", who, unsavedName(shards.Unsaved))
	if shards.Kind == task.UnsavedStep {
		text = who + " has saved its first checkpoint_files only after it was told to stop, so its result may have a half-done step"
	}
	if shards.Count > 1 {
		text += fmt.Sprintf(", like that of %d more", shards.Count-1)
	}
	return text + ". " + howToSave(spec, shards.Unsaved)
}

func unsavedName(u task.Unsaved) string {
	if u.Kind == task.UnsavedOutput {
		return "the lines in $LANJOBS_OUTPUT"
	}
	return task.ShowFile(u.File)
}

// howToSave says what to write into the job file.
func howToSave(spec *task.StageSpec, u task.Unsaved) string {
	switch {
	case u.Kind == task.UnsavedStep:
		return "If the script finishes its step before it saves, set on_stop: trust"
	case u.Kind == task.UnsavedJournal:
		return "To save it, let nothing write to the database until the checkpoint is saved"
	case u.Kind == task.UnsavedOutput:
		return "To save them, set checkpoint_files, even to an empty list: []"
	case spec.ChoosesCheckpointFiles():
		return "To save such files, checkpoint_files must name them"
	}
	return "To save such files, name them in the key checkpoint_files. If the script makes them again by itself, set checkpoint_files: []"
}

// checkpointFile explains fsm.WarnCheckpointFile.
func checkpointFile(who string) string {
	return who + " writes into the file $LANJOBS_CHECKPOINT, which saves nothing. To save a checkpoint, pipe it into " + paste.Command("lanjobs task checkpoint")
}
