package commands

import (
	"strings"
	"testing"
	"testing/synctest"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestAttachedContainerIsGuardedAndNamesTheFix(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newAttachMachine(t)
		b.api.onSubmit = b.api.play(0)
		b.last = apitype.AttemptView{State: string(task.EndExited), ExitCode: new(3), Reason: "exit 3: add --read-only=false to image_args"}
		b.expect(3, "run", "--attach", "--image", "python", "--", "pip")
		if st := b.api.jobs[0].spec.Stages[0]; !st.GuardsFiles {
			t.Error("the stage lacks GuardsFiles, so its container is writable everywhere")
		}
		if got := b.err.String(); !strings.Contains(got, "--read-only=false") {
			t.Errorf("got the message %q, want one that names --read-only=false", got)
		}
	})
}
