package api

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/strictjson"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/jobfile"
	"lanjobs/task/validate"
	"lanjobs/transport"
)

// submission is one job on its way into the ledger: decoded, checked and encoded once, however often it has to be proposed.
type submission struct {
	id        task.RequestID
	spec      *task.Spec
	data, sum []byte        // canonical JSON and digest of spec
	problem   *task.Problem // if set, the job is refused without a proposal
	result    fsm.Result
	done      bool // the job is committed, and result is set
}

// readSpec parses and validates a submit's body, which is a spec or a job file. The server never relies on the client's validation, because
// an entry that cannot be applied would stop every member.
func readSpec(q *request) error {
	if len(q.body) == 0 {
		return view.Invalid("there is no job in the body", "")
	}
	var spec *task.Spec
	var err error
	switch mediaType(q.http.Header.Get("Content-Type")) {
	case transport.ContentTypeSpecs:
		return readLines(q)
	case transport.ContentTypeSpec:
		if spec, err = decodeSpec(q.body); err != nil {
			return err
		}
	case "multipart/form-data":
		return view.Invalid("a job is the body itself, not a form", "curl --data-binary @job.yaml")
	default: // any other content type, such as curl's default
		if len(q.body) > task.MaxJobFileBytes {
			return task.NewProblem(task.ErrTooLarge, fmt.Sprintf("a job file has at most %d KiB", task.MaxJobFileBytes>>10), "")
		}
		var faults []task.Fault
		if spec, faults = jobfile.Load("job.yaml", q.body, jobfile.Options{}); len(faults) > 0 || spec == nil {
			return faulty(faults)
		}
	}
	if err := idempotencyKey(q, spec); err != nil {
		return err
	}
	s, err := newSubmission(spec, q.arrived)
	if err != nil {
		return err
	}
	s.requestedAs(q.id)
	q.lines = []*submission{s}
	return nil
}

// decodeSpec reads the JSON of a spec. It refuses unknown fields instead of ignoring them.
func decodeSpec(data []byte) (*task.Spec, error) {
	if len(data) > task.MaxSpecBytes {
		return nil, task.NewProblem(task.ErrTooLarge, fmt.Sprintf("the job is larger than %d KiB", task.MaxSpecBytes>>10), "")
	}
	spec := &task.Spec{}
	return spec, strictjson.Decode(data, spec)
}

// repeatable is how far in the past a schedule's one-time run may be, so that a delayed retry of its submit is still accepted.
const repeatable = time.Minute

// newSubmission checks a spec and encodes it. What is stored is always the canonical JSON and never what a client sent: replicas
// with other versions of a decoder must agree on it (duplicate names, upper case, broken UTF-8).
func newSubmission(spec *task.Spec, now time.Time) (*submission, error) {
	if faults := validate.Spec(spec, now.Add(-repeatable)); len(faults) > 0 {
		return nil, faulty(faults)
	}
	data, err := json.Marshal(spec)
	if err != nil {
		return nil, err
	}
	sum, err := digestOf(spec, data)
	return &submission{spec: spec, data: data, sum: sum}, err
}

// requestedAs sets a submission's request id. The ledger detects a reused id for jobs by comparing files, but for schedules it knows only
// the id.
func (s *submission) requestedAs(id task.RequestID) {
	if s.id = id; s.spec.Schedule != nil && id != "" {
		s.id = id.Of(s.sum)
	}
}

// idempotencyKey takes the idempotency key from a header if the job file has none.
func idempotencyKey(q *request, spec *task.Spec) error {
	key := q.http.Header.Get("Idempotency-Key")
	if key == "" || key == spec.IdempotencyKey {
		return nil
	}
	if spec.IdempotencyKey != "" {
		return view.Invalid("the job has the idempotency key "+view.Quote(spec.IdempotencyKey)+", the header another one", "")
	}
	spec.IdempotencyKey = key
	return nil
}

func faulty(faults []task.Fault) error {
	p := task.NewProblem(task.ErrInvalid, "the job file has "+task.Count(len(faults), "problem")+"; nothing was submitted.", "")
	if len(faults) > 0 {
		f := faults[0]
		place := f.Path
		if f.Line > 0 {
			place = fmt.Sprintf("%d:%d", f.Line, f.Column)
		}
		if place != "" && !strings.HasPrefix(f.Message, place) {
			place += ": "
		} else {
			place = ""
		}
		p.Detail += " " + place + f.Message
		p.Hint = f.Suggestion
	}
	p.Faults = faults
	return p
}

// digestOf identifies a job file by its spec, without the text that it was read from. data is the canonical JSON of the spec, whose last field
// is that text.
func digestOf(spec *task.Spec, data []byte) (_ []byte, err error) {
	if spec.Home != (task.Home{}) { // the same file is the same job, wherever it is submitted
		anywhere := *spec
		anywhere.Home = task.Home{}
		if data, err = json.Marshal(&anywhere); err != nil {
			return nil, err
		}
	}
	if spec.Source != "" {
		source, err := json.Marshal(spec.Source)
		if err != nil {
			return nil, err
		}
		before, found := bytes.CutSuffix(data, fmt.Appendf(nil, `,"source":%s}`, source))
		if !found {
			return nil, fmt.Errorf("%w: the field source must be the last one of a stored job", errInternal)
		}
		data = append(before[:len(before):len(before)], '}')
	}
	sum := sha256.Sum256(data)
	return sum[:], nil
}
