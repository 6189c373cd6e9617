package leader

import (
	"context"
	"encoding/json"

	"lanjobs/fsm"
	"lanjobs/task/folders/listed"
)

// send queues commands in order. It first commits a large spec in parts, each in an entry of its own, so that renewals and reports pass
// between them.
func (t *term) send(ctx context.Context, commands ...fsm.Command) (requests []*request) {
	from := 0
	for i, c := range commands {
		if parts, last := fsm.SplitIntoParts(c); len(parts) > 0 {
			requests = append(append(requests, t.enqueue(commands[from:i]...)...), t.sendParts(ctx, parts, last))
			from = i + 1
		}
	}
	return append(requests, t.enqueue(commands[from:]...)...)
}

// sendParts commits the parts of a spec, and then queues the command that takes them.
func (t *term) sendParts(ctx context.Context, parts []*fsm.PutSpecPart, last fsm.Command) *request {
	failed := newRequests([]fsm.Command{last})[0]
	select {
	case t.sendingParts <- struct{}{}:
		defer func() { <-t.sendingParts }()
	case <-ctx.Done():
		failed.fail(errNotConfirmed())
		return failed
	}
	for _, part := range parts {
		if err := fsm.ErrorOf(t.enqueue(part)[0].wait(ctx)); err != nil {
			t.enqueue(&fsm.PutSpecPart{}) // frees the memory on all members
			failed.fail(err)
			return failed
		}
	}
	return t.enqueue(last)[0]
}

// forWorker returns the JSON of a spec as a worker needs it. A large spec loses its lists of items, because each assignment names its own.
// They stay if the worker checks their fingerprints.
func forWorker(spec *fsm.Spec) ([]byte, error) {
	if len(spec.JSON) <= maxSentSpec {
		return []byte(spec.JSON), nil
	}
	short := spec.WithoutItems()
	for i := range short.Stages {
		if st := &short.Stages[i]; st.Size > 0 && listed.Compares(st) || listed.Has(st.Env) {
			st.Items = spec.Stages[i].Items
		}
	}
	return json.Marshal(short)
}
