package task

import "errors"

// Errors that callers check for. A Problem carries them between machines.
var (
	// ErrStaleFence means that a request was refused because the lease of its fence has ended.
	ErrStaleFence = errors.New("lease lost: another execution may own this task")
	// ErrNotFound means that a job, stage, shard or node does not exist.
	ErrNotFound = errors.New("not found")
	// ErrConflict means that a request contradicts the stored state, for example by reusing an idempotency key for a different job.
	ErrConflict = errors.New("conflict")
	// ErrInvalid means that the request is wrong; repeating it does not help.
	ErrInvalid = errors.New("invalid request")
	// ErrNotAllowed means that the caller has no valid credential for this.
	ErrNotAllowed = errors.New("not allowed")
	// ErrNoLeader means that there is no leader, too few voters answer, or the leader cannot be reached. Nobody knows whether a write was done:
	// repeat it with the same RequestID.
	ErrNoLeader = errors.New("no leader")
	// ErrTooLarge means that a request exceeds a size limit.
	ErrTooLarge = errors.New("too large")
)

// Problem is an error for users: it says what happened, why, and what to type. Its JSON form follows RFC 9457.
type Problem struct {
	Code      string `json:"type"`   // stale_token, not_found, conflict, invalid, not_allowed, no_leader, too_large, internal
	Detail    string `json:"detail"` // one sentence or more, no trailing newline
	Hint      string `json:"hint,omitempty"`
	Retryable bool   `json:"retryable,omitempty"`
	// Diagnostics are the errors in a job file, with their lines and columns.
	Diagnostics []Diagnostic `json:"problems,omitempty" codec:"Faults"`
}

// Diagnostic is one error in a job file. Line and Column count from 1, columns in runes; 0 = the whole file.
type Diagnostic struct {
	Line       int    `json:"line"`
	Column     int    `json:"column"`
	Path       string `json:"path,omitempty"`
	Message    string `json:"message"`
	Excerpt    string `json:"excerpt,omitempty"` // the line of the job file that has the error
	Width      int    `json:"width,omitempty"`   // how many runes to underline
	Suggestion string `json:"suggestion,omitempty"`
	NoItems    bool   `json:"-"` // the error is only that a list is empty now
}

func (p *Problem) Error() string { return p.Detail }

// Unwrap returns the sentinel error for p.Code, so that errors.Is also works for a Problem from another machine.
func (p *Problem) Unwrap() error {
	for _, c := range codes {
		if c.code == p.Code {
			return c.err
		}
	}
	return nil
}

var codes = []struct {
	code string
	err  error
}{
	{"stale_token", ErrStaleFence}, {"not_found", ErrNotFound}, {"conflict", ErrConflict}, {"invalid", ErrInvalid},
	{"not_allowed", ErrNotAllowed}, {"no_leader", ErrNoLeader}, {"too_large", ErrTooLarge},
}

// Explain returns the Problem that err wraps, or else converts err into a Problem.
func Explain(err error) *Problem {
	if p, ok := errors.AsType[*Problem](err); ok {
		return p
	}
	p := &Problem{Code: "internal", Detail: err.Error()}
	for _, c := range codes {
		if errors.Is(err, c.err) {
			p.Code = c.code
		}
	}
	p.Retryable = p.Code == "no_leader"
	return p
}

// NewProblem returns a Problem for a sentinel error, with an explanation and advice for the user.
func NewProblem(sentinel error, detail, hint string) *Problem {
	p := Explain(sentinel)
	return &Problem{Code: p.Code, Detail: detail, Hint: hint, Retryable: p.Retryable}
}
