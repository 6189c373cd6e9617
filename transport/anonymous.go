package transport

import (
	"log/slog"
	"net/http"
	"time"

	"lanjobs/task"
)

// Limits of one connection whose other end has shown no certificate. With MuxLimits.Anonymous they bound the memory that all anonymous
// callers can use. A request beyond anonymousStreams waits at its sender.
const (
	anonymousStreams = 4
	MaxRequestBytes  = 16 << 10 // of a request's head, and of its body
	// requestTimeout is how long somebody without a certificate may take to send a request.
	requestTimeout = 10 * time.Second
	// AnswerTimeout is how long the answer to a request may take that comes without a certificate. A join waits for a commit.
	AnswerTimeout = 30 * time.Second
	// exchangeTimeout is how long the whole exchange may take.
	exchangeTimeout = AnswerTimeout + requestTimeout
)

// anonymousServer serves callers without a certificate. It is separate, so that they cannot use up the resources of members and clients.
func anonymousServer(s Services) *http.Server {
	log := RateLimitedLog(s.Log, s.Clock)
	conf := http2Config()
	conf.MaxConcurrentStreams = anonymousStreams
	conf.MaxReadFrameSize = MaxRequestBytes
	conf.MaxReceiveBufferPerStream, conf.MaxReceiveBufferPerConnection = MaxRequestBytes, 64<<10 // the smallest that net/http takes
	return &http.Server{
		Handler:           anonymousHandler(s, log),
		HTTP2:             conf,
		ReadHeaderTimeout: HandshakeTimeout,
		ReadTimeout:       requestTimeout,
		WriteTimeout:      exchangeTimeout,
		IdleTimeout:       requestTimeout,
		MaxHeaderBytes:    MaxRequestBytes,
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
}

// anonymousHandler serves join, login, pairing and the dashboard.
func anonymousHandler(s Services, log *slog.Logger) http.Handler {
	mux := http.NewServeMux()
	for path, h := range map[string]http.Handler{PathJoin: s.Join, PathPair: s.Pair, PathLogin: s.Login, pathHealth: s.API} {
		if h != nil {
			mux.Handle(path, h)
		}
	}
	refuse := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		WriteProblem(w, task.NewProblem(task.ErrNotAllowed, "this needs a certificate of the cluster.", loginHint))
	})
	mux.Handle("/v1/", refuse)
	if s.Web == nil {
		mux.Handle("/", refuse)
	} else {
		mux.Handle("/", s.Web)
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer RecoverPanic(log, func() {
			WriteProblem(w, &task.Problem{Code: "internal", Detail: "internal error in lanjobs; the log of this machine describes it"})
		})
		mux.ServeHTTP(w, r)
	})
}
