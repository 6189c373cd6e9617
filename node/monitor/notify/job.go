package notify

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// submit delivers an alert message by submitting a job that gets the message in environment variables. The message id is the job's
// idempotency key, so a repeated message runs nothing twice.
func (s *Sender) submit(ctx context.Context, file string, n *task.Notification, m message) error {
	spec, diags := jobfile.Load("job.yaml", []byte(jobfile.Migrated(file)), jobfile.Options{IsStored: true})
	if len(diags) > 0 {
		return invalid("the job file of this channel has errors.", "Check it with: "+paste.Command("lanjobs submit -n FILE")+" · Then add the channel again.")
	}
	severity := task.SeverityLow
	if m.urgent {
		severity = task.SeverityHigh
	}
	literal := strings.NewReplacer("${", "$${").Replace // otherwise ${NAME} in a failed job's output would be expanded
	vars := []task.KV{
		{Name: task.AlertVar + "KIND", Value: string(n.Kind)},
		{Name: task.AlertVar + "SEVERITY", Value: string(severity)},
		{Name: task.AlertVar + "TITLE", Value: literal(m.title)},
		{Name: task.AlertVar + "TEXT", Value: literal(m.text)},
	}
	for i, stage := range spec.Stages {
		own := slices.DeleteFunc(slices.Clone(stage.Env), func(v task.KV) bool { return strings.HasPrefix(v.Name, task.AlertVar) })
		spec.Stages[i].Env = slices.Concat(vars, own) // in this order, the job's own variables can refer to the message
	}
	key, err := url.PathUnescape(n.ID) // with a long name in another script, the id is longer than a key may be
	if err != nil {
		return err
	}
	spec.IdempotencyKey = key
	spec.Source = ""
	spec.Schedule = nil
	spec.KeepsResults = false // nobody waits for them, so the jobs would pile up
	spec.Notify = ""          // a notification about this job's end could start the job again, endlessly
	text, err := json.Marshal(spec)
	if err != nil {
		return err
	}
	_, err = s.api.Call(ctx, apitype.SubmitJob.With(apitype.Typed{Type: transport.ContentTypeSpec, Text: text}))
	if n.Repeat && errors.Is(err, task.ErrConflict) {
		return nil // an earlier delivery has submitted the job, with a slightly different message text
	}
	return err
}
