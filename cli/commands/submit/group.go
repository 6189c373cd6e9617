package submit

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// submitInGroups submits several jobs in as few requests as possible.
func (s *Submitter) submitInGroups(ctx context.Context, specs []*task.Spec, files []string, use func(*apitype.SubmitReply) error) error {
	if len(specs) == 1 {
		reply, err := s.postSpec(ctx, specs[0])
		if err != nil {
			return err
		}
		return use(reply)
	}
	var refused []error
	n := 0
	for n < len(specs) {
		body, lines, err := encodeGroup(specs[n:])
		if err != nil {
			return err
		}
		answers, err := s.submitGroup(ctx, body, lines)
		if err != nil {
			return err
		}
		for i, a := range answers {
			if a.Problem != nil {
				a.Problem.Detail = files[n+i] + ": " + a.Problem.Detail
				refused = append(refused, a.Problem)
				continue
			}
			if err := use(a.SubmitReply); err != nil {
				return err
			}
		}
		n += lines
	}
	return joinProblems(refused)
}

// encodeGroup encodes as many jobs as fit into one request, and at least one.
func encodeGroup(specs []*task.Spec) (body []byte, lines int, err error) {
	for _, spec := range specs {
		text, err := json.Marshal(spec)
		if err != nil {
			return nil, 0, err
		}
		line, err := json.Marshal(apitype.SubmitLine{RequestID: task.RequestID(rand.Text()), Spec: text})
		if err != nil {
			return nil, 0, err
		}
		if lines > 0 && (lines == transport.MaxSubmitLines || len(body)+len(line)+1 > transport.MaxSubmitBytes) {
			break
		}
		body, lines = append(append(body, line...), '\n'), lines+1
	}
	return body, lines, nil
}

// submitGroup sends a request with several jobs and returns one answer for each.
func (s *Submitter) submitGroup(ctx context.Context, body []byte, lines int) ([]apitype.SubmitAnswer, error) {
	// The answer comes after all jobs are committed, which may exceed the usual timeout on slow disks.
	limit := client.TryTimeout + time.Duration(lines)*20*time.Millisecond
	post := apitype.SubmitJobs.Where(Consent(s.takesOver)).With(apitype.Typed{Type: transport.ContentTypeSpecs + transport.FromSource, Text: body})
	answers, err := s.Call.API.WriteLines(ctx, post, lines, client.Limit(limit))
	if i := slices.Index(answers, apitype.SubmitAnswer{}); i >= 0 {
		return answers[:i], fmt.Errorf("%w (the response contains neither a job nor an error)", client.ErrBroken)
	}
	return answers, err
}

// joinProblems combines several errors. The exit code is that of the first.
func joinProblems(errs []error) error {
	if len(errs) < 2 {
		return errors.Join(errs...)
	}
	texts := task.Map(errs, exit.Explain)
	return &exit.Error{Code: exit.Code(errs[0]), Bare: true, Detail: strings.Join(texts, "\n"), Cause: errs[0]}
}
