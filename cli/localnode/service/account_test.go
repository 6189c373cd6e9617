package service

import (
	"strings"
	"testing"
)

func TestOnlyANewServiceOfAUserRestrictsItsTasks(t *testing.T) {
	const stored = "Written by lanjobs service install. Unless it runs as LocalSystem, its tasks have no administrator's rights." // by 0.9.0
	for _, c := range []struct {
		description, account string
		want                 bool
	}{
		{newDescription, `PC\anna`, true},
		{stored, `PC\anna`, true},
		{newDescription, LocalSystem, false},
		{Mark, `PC\anna`, false},
	} {
		if got := restrictsTasks(c.description, c.account); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
	if !strings.HasPrefix(newDescription, Mark) {
		t.Error("a released version would take the service for that of another program")
	}
}
