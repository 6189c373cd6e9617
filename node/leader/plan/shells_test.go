package plan_test

import (
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
)

func TestAScriptGoesOnlyToMachinesWithItsShell(t *testing.T) {
	pc := plantest.Node("pc")
	pc.OS, pc.Shells = "windows", []string{"pwsh", "cmd"}
	b := newBoard(t, pc)
	for job, script := range map[string]string{"sh": `ffmpeg -i "$LANJOBS_ITEM"`, "bash": "#!/bin/bash\nffmpeg", "any": "ffmpeg", "pwsh": "Get-Item a"} {
		st := plantest.Stage("s", 1, 5000)
		st.Run, st.Command, st.Shell = script, nil, "auto"
		b.submit(job, st, 50)
	}
	v := b.viewOf(task.Load{})
	got := map[task.JobID]bool{}
	for _, c := range plan.Place(v) {
		got[c.(*fsm.Grant).Job] = true
	}
	if len(got) != 2 || !got["any"] || !got["pwsh"] {
		t.Errorf("granted: %v", got)
	}
	if rs := plan.Explain(v, "sh", 0, 0); len(rs) != 1 || rs[0].Shell != "sh" {
		t.Errorf("%+v", rs)
	}
}
