package origin

import (
	"testing"

	"lanjobs/task"
)

func TestAnyKeyIsHiddenButStillTellsWorkApart(t *testing.T) {
	for name, want := range map[string]bool{"stripe_key": true, "KEY": true, "monkey": false, "key_length": false} {
		params := []task.Param{{Name: name, Type: task.ParamText, Value: "hunter2"}}
		stages := []task.StageSpec{{Env: []task.KV{{Name: name, Value: "hunter2"}}}}
		if got := HasSecrets(&task.Spec{Stages: stages}); got != want {
			t.Errorf("the variable %s is a secret: got %t, want %t", name, got, want)
		}
		if got := len(MaskedParams(params)) > 0; got != want {
			t.Errorf("the parameter %s is masked: got %t, want %t", name, got, want)
		}
		if len(PlainValues(params)) == 0 {
			t.Errorf("got no plain value for %s, want that another value is other work", name)
		}
	}
}
