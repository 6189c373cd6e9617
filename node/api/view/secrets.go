package view

import (
	"fmt"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/spec/origin"
	"lanjobs/task/text/paste"
)

// This file decides what a viewer gets of a job that has secrets. Its output may repeat them, and output is never masked.

// Withholds reports whether the caller must not get a job's output: its logs, its table of items and the outputs of its tasks.
func (v *View) Withholds(j *fsm.Job) bool { return !v.Commands && v.hasSecrets(j) }

// hasSecrets reports whether the output of a job may have a secret.
func (v *View) hasSecrets(j *fsm.Job) bool {
	if hasOwnSecrets(j) {
		return true
	}
	if !j.Spec.IsLauncher() {
		return false
	}
	id, _ := j.StateValue(task.ChildKey) // the launchers of earlier releases have left no mark
	child := v.Jobs.Get(task.JobID(id))
	return child != nil && hasOwnSecrets(child)
}

// hasOwnSecrets reports whether a job's spec has secrets, or the job is marked with task.SecretsKey.
func hasOwnSecrets(j *fsm.Job) bool {
	_, version := j.StateValue(task.SecretsKey)
	return version > 0 || origin.HasSecrets(&j.Spec.Spec)
}

// CheckOutput returns an error if the caller must not get a job's output.
func (v *View) CheckOutput(j *fsm.Job) error {
	if !v.Withholds(j) {
		return nil
	}
	return task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("%s %s %s, so a viewer does not get its output.", j.Spec.Name, j.ID, secretsOf(j)),
		"To read it, log in as an operator: "+paste.Command("lanjobs login MACHINE --role operator")+" · Viewers do get the files that a job names in results.")
}

// secretsOf says where the secrets of a job are.
func secretsOf(j *fsm.Job) string {
	if j.Spec.IsExec() {
		return "can read the secrets of its task"
	}
	return "has secrets"
}

// ShownTail returns the last lines that the ledger has of a failed attempt, or "" if the caller must not get them.
func (v *View) ShownTail(j *fsm.Job, tail string) string {
	if tail != "" && v.withholdsTails(j) {
		return ""
	}
	return tail
}

// withholdsTails reports whether the caller must not get a job's stored last lines.
func (v *View) withholdsTails(j *fsm.Job) bool { return v.Withholds(j) && j.MayHaveUnmaskedTails() }

// shownParams returns a copy of the parameters that the caller may see.
func (v *View) shownParams(params []task.Param) []task.Param {
	params = slices.Clone(params)
	if v.Commands {
		return params
	}
	return slices.DeleteFunc(params, origin.MayBeSecret)
}
