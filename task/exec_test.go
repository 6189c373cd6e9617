package task

import (
	"strings"
	"testing"
)

func TestAnOldClusterRefusesAnExecByItsName(t *testing.T) {
	needed := NewExec(7, []string{"ls"}).Newest()
	refusal := needed.Unsupported([]NodeInfo{{Name: "old", Version: "0.11.0", Level: 12}})
	if refusal == nil || !strings.HasPrefix(refusal.Detail, "lanjobs exec needs") {
		t.Errorf("%+v", refusal)
	}
}

func TestAnUpdateCannotMakeAnExec(t *testing.T) {
	exec := NewExec(7, []string{"ls"})
	plain := *exec
	plain.Target = 0
	if plain.CannotBecome(exec) == "" {
		t.Error("the update is accepted")
	}
}
