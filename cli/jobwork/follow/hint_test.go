package follow

import (
	"testing"

	"lanjobs/task/format/apitype"
)

type blankDisplay struct{ Display }

func (blankDisplay) update([]apitype.JobView) {}

func TestMoveHintIsSaidOnce(t *testing.T) {
	var said string
	d := WithMoveHint(blankDisplay{}, func(hint string) { said += hint })
	for _, hint := range []string{"", "first", "second"} {
		d.update([]apitype.JobView{{MoveHint: hint}})
	}
	if said != "first" {
		t.Errorf("said %q", said)
	}
}
