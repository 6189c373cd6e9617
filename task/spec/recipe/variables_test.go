package recipe

import (
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/task/spec/origin"
)

// A masked script would hide its own error messages, and a secret would hide the recipe's output from viewers.
func TestTheVariablesOfRecipesAreNoSecrets(t *testing.T) {
	own := ownVariables()
	if !slices.ContainsFunc(own, func(kv task.KV) bool { return kv.Name == "SCRIPT" }) {
		t.Errorf("got %d variables, want the script of blender among them", len(own))
	}
	if origin.HasSecrets(&task.Spec{Stages: []task.StageSpec{{Env: own}}}) {
		t.Error("a variable of a recipe counts as a secret")
	}
	if IsOwnVariable(task.KV{Name: "SCRIPT", Value: "another"}) {
		t.Error("a user's variable counts as that of a recipe")
	}
}
