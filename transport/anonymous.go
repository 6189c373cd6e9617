package transport

import (
	"log/slog"
	"net/http"
	"time"

	"lanjobs/task"
)

// Limits for each connection without a client certificate. Together with the limit on the number of connections, they bound the memory that
// anonymous callers can use. Requests beyond the stream limit wait on the caller's side.
const (
	anonymousStreams = 4
	MaxRequestBytes  = 16 << 10 // applies separately to the header and the body of a request
	// requestTimeout is how long somebody without a certificate may take to send a request.
	requestTimeout = 10 * time.Second
	// AnswerTimeout is how long a node may take to respond to an anonymous request. It is long because a join waits for a Raft commit.
	AnswerTimeout = 30 * time.Second
)

// anonymousServer serves callers without a certificate. It is separate, so that they cannot use up the resources of members and clients.
func anonymousServer(s Services) *http.Server {
	log := RateLimitedLog(s.Log, s.Clock)
	srv := newServer(anonymousHandler(s, log), log)
	srv.ReadTimeout, srv.IdleTimeout = requestTimeout, requestTimeout
	srv.WriteTimeout = requestTimeout + AnswerTimeout
	srv.MaxHeaderBytes = MaxRequestBytes
	conf := srv.HTTP2
	conf.MaxConcurrentStreams = anonymousStreams
	conf.MaxReadFrameSize = MaxRequestBytes
	// net/http allows no smaller buffer for a connection. One stream may fill it, because a browser sends one buffer of a file for each round trip.
	conf.MaxReceiveBufferPerStream, conf.MaxReceiveBufferPerConnection = 64<<10, 64<<10
	return srv
}

// anonymousHandler serves join, login, pairing and the dashboard.
func anonymousHandler(s Services, log *slog.Logger) http.Handler {
	mux := http.NewServeMux()
	for path, h := range map[string]http.Handler{PathJoin: s.Join, PathPair: s.Pair, PathLogin: s.Login, pathHealth: s.API} {
		if h != nil {
			mux.Handle(path, h)
		}
	}
	refuse := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		WriteProblem(w, r, task.NewProblem(task.ErrNotAllowed, "this request needs a client certificate from this cluster.", loginHint))
	})
	mux.Handle("/v1/", refuse)
	if s.Web == nil {
		mux.Handle("/", refuse)
	} else {
		mux.Handle("/", s.Web)
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer RecoverPanic(log, func() {
			WriteProblem(w, r, &task.Problem{Code: "internal", Detail: "internal error in lanjobs; see this machine's log for details"})
		})
		mux.ServeHTTP(w, r)
	})
}
