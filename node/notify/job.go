package notify

import (
	"context"
	"encoding/json"

	"lanjobs/task"
	"lanjobs/task/jobfile"
	"lanjobs/transport"
)

// submit runs the job of a channel, with the message in the environment of each stage. The id of the message is its idempotency key, so a repeated
// message runs nothing twice.
func (s *Sender) submit(ctx context.Context, file string, n *task.Notification, m message) error {
	spec, faults := jobfile.Load("job.yaml", []byte(file), jobfile.Options{})
	if len(faults) > 0 {
		return invalid("the job file of this channel has errors.", "Check it with: lanjobs submit -n FILE. Then add the channel again.")
	}
	severity := task.SeverityLow
	if m.urgent {
		severity = task.SeverityHigh
	}
	for i := range spec.Stages {
		spec.Stages[i].Env = append(spec.Stages[i].Env, task.KV{Name: "LANJOBS_ALERT_KIND", Value: string(n.Kind)}, task.KV{Name: "LANJOBS_ALERT_SEVERITY", Value: string(severity)},
			task.KV{Name: "LANJOBS_ALERT_TITLE", Value: m.title}, task.KV{Name: "LANJOBS_ALERT_TEXT", Value: m.text})
	}
	spec.IdempotencyKey, spec.Source = n.ID, ""
	spec.Notify = "" // or the message about its end could run it again, for ever
	text, err := json.Marshal(spec)
	if err != nil {
		return err
	}
	return s.api.Post(ctx, "/v1/jobs", task.RequestID(n.ID), transport.Typed{Type: transport.ContentTypeSpec, Text: text}, nil)
}
