package alerts

import (
	"crypto/sha256"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// runAs runs a job in somebody's name.
func (o *office) runAs(by string, id task.JobID, exit int) {
	data, _ := json.Marshal(task.Spec{Name: string(id), Queue: "default", Retain: task.Day, Stages: []task.StageSpec{oneShard()}})
	sum := sha256.Sum256(data)
	o.do(&fsm.SubmitJob{Job: id, Spec: data, Digest: sum[:], By: by})
	o.start(id, 0)(exit)
}

func TestAnAlertNamesTheOwnerIfThereAreSeveral(t *testing.T) {
	for other, want := range map[string]int{"ben@pc": 1, "anna@laptop (c1f3)": 0, "browser-on-iphone (c2a0)": 0} {
		o := newOffice(t, "nas")
		o.runAs(other, "render", 0)
		o.runAs("anna@nas", "save", 1)
		o.pass(time.Hour)
		o.expect("job_failed job=save", "opened job_failed")
		if text := o.s.Alerts.List[0].Text; strings.Count(text, "anna@nas") != want {
			t.Errorf("beside a job of %s: %s", other, text)
		}
	}
}
