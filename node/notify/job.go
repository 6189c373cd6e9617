package notify

import (
	"context"
	"encoding/json"

	"lanjobs/task"
	"lanjobs/task/jobfile"
	"lanjobs/transport"
)

// submit delivers an alert message by submitting a job that gets the message in environment variables. The message id is the job's
// idempotency key, so a repeated message runs nothing twice.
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
	spec.Notify = "" // otherwise the end of this job could send a message that starts it again
	text, err := json.Marshal(spec)
	if err != nil {
		return err
	}
	return s.api.Post(ctx, "/v1/jobs", task.RequestID(n.ID), transport.Typed{Type: transport.ContentTypeSpec, Text: text}, nil)
}
