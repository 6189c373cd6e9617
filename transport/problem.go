package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"unicode"

	"lanjobs/task"
)

const (
	contentTypeProblem = "application/problem+json"
	maxProblemBytes    = 1 << 20
)

type codeStatus struct {
	code   string
	status int
}

// statuses maps problem codes to HTTP statuses. When mapping back, the first code with a status wins.
var statuses = []codeStatus{
	{"invalid", http.StatusBadRequest}, {"not_allowed", http.StatusForbidden}, {"not_allowed", http.StatusUnauthorized},
	{"not_found", http.StatusNotFound}, {"conflict", http.StatusConflict}, {"stale_token", http.StatusConflict},
	{"conflict", http.StatusPreconditionFailed}, {"too_large", http.StatusRequestEntityTooLarge},
	{"no_leader", http.StatusServiceUnavailable}, {"no_leader", http.StatusBadGateway}, {"no_leader", http.StatusGatewayTimeout},
	{"internal", http.StatusInternalServerError},
}

// WriteProblem answers a request with an error (RFC 9457).
func WriteProblem(w http.ResponseWriter, r *http.Request, err error) {
	p := task.Explain(err)
	w.Header().Set("Content-Type", contentTypeProblem)
	w.WriteHeader(StatusOf(p))
	text, _ := json.Marshal(p) // cannot fail for a Problem
	_, _ = w.Write(append(AsAsked(r, StatusOf(p), text), '\n'))
}

// ReadProblem reads the error of an answer with status 400 or above. It converts other bodies, for example from an unrelated server, into a
// task.Problem.
func ReadProblem(resp *http.Response) *task.Problem {
	text, _ := io.ReadAll(io.LimitReader(resp.Body, maxProblemBytes))
	p := &task.Problem{}
	if strings.HasPrefix(resp.Header.Get("Content-Type"), contentTypeProblem) && json.Unmarshal(text, p) == nil && p.Code != "" {
		return p
	}
	p = &task.Problem{Code: "internal", Detail: cmp.Or(strings.TrimSpace(string(text)), resp.Status)}
	if i := slices.IndexFunc(statuses, func(s codeStatus) bool { return s.status == resp.StatusCode }); i >= 0 {
		p.Code = statuses[i].code
	}
	p.Retryable = p.Code == "no_leader"
	return p
}

// StatusOf returns the HTTP status for a problem's code.
func StatusOf(p *task.Problem) int {
	if i := slices.IndexFunc(statuses, func(s codeStatus) bool { return s.code == p.Code }); i >= 0 {
		return statuses[i].status
	}
	return http.StatusInternalServerError
}

// ShortReason says in plain words why a connection failed, without the addresses and system calls that Go puts before the reason.
func ShortReason(err error) string {
	if d, ok := errors.AsType[*DialError](err); ok {
		return d.Error()
	}
	refusal, isRefusal := errors.AsType[*Refusal](err)
	dns, isDNS := errors.AsType[*net.DNSError](err)
	_, isRecord := errors.AsType[tls.RecordHeaderError](err)
	errno, isErrno := errors.AsType[syscall.Errno](err)
	switch {
	case isRefusal:
		return refusal.Reason.Error()
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return "no answer in time"
	case isDNS && dns.IsNotFound:
		return "no such host"
	case isRecord:
		return "the server does not use TLS"
	case isErrno:
		return errnoText(errno)
	case errors.Is(err, io.EOF):
		return "the connection was closed"
	}
	return err.Error()
}

// winsockTexts has the Unix wording for the network errors of Windows, whose own messages are whole sentences. No Unix uses these numbers.
var winsockTexts = map[syscall.Errno]string{
	10051: "network is unreachable",   // WSAENETUNREACH
	10054: "connection reset by peer", // WSAECONNRESET
	10060: "connection timed out",     // WSAETIMEDOUT
	10061: "connection refused",       // WSAECONNREFUSED
	10065: "no route to host",         // WSAEHOSTUNREACH
}

func errnoText(e syscall.Errno) string { return cmp.Or(winsockTexts[e], e.Error()) }

// Printable removes terminal control characters from text that another machine sent.
func Printable(s string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return -1
		}
		return r
	}, s)
}
