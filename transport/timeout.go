package transport

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"runtime/debug"
	"time"

	"lanjobs/task"
)

// HandshakeTimeout limits the handshake of a new stream.
const HandshakeTimeout = 5 * time.Second

// WithTimeout is context.WithTimeout on an injected clock; the cause is context.DeadlineExceeded. cancel must be called.
func WithTimeout(parent context.Context, clock task.Clock, d time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(parent)
	timer := clock.NewTimer(d)
	go func() {
		defer timer.Stop()
		select {
		case <-timer.C():
			cancel(context.DeadlineExceeded)
		case <-ctx.Done():
		}
	}()
	return ctx, func() { cancel(context.Canceled) }
}

// longAgo as a deadline makes blocked reads and writes of a connection return at once.
var longAgo = time.Unix(1, 0)

// FailWhenDone makes reads and writes of conn fail when ctx ends, so that a handshake needs no clock of its own. free must be
// called before the connection is used further; it reports false if ctx has ended before, and the connection cannot be used any more.
func FailWhenDone(ctx context.Context, conn net.Conn) (free func() bool) {
	return context.AfterFunc(ctx, func() { _ = conn.SetDeadline(longAgo) })
}

// StopReading makes the reading of a request's body fail once ctx ends. The handler must call done before it returns: nothing may touch w
// afterwards, so done waits for a cancellation that is in progress.
func StopReading(ctx context.Context, w http.ResponseWriter) (done func()) {
	return expireWith(ctx, http.NewResponseController(w).SetReadDeadline)
}

// StopWriting is StopReading for the answer.
func StopWriting(ctx context.Context, w http.ResponseWriter) (done func()) {
	return expireWith(ctx, http.NewResponseController(w).SetWriteDeadline)
}

func expireWith(ctx context.Context, setDeadline func(time.Time) error) (done func()) {
	acted := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(acted)
		_ = setDeadline(longAgo) // a request that was passed on has no connection
	})
	return func() {
		if !stop() {
			<-acted
		}
	}
}

// RecoverPanic must be deferred by the goroutine that serves a connection or request. After a panic it logs the error and calls the
// function then, so that one peer cannot crash the node.
func RecoverPanic(log *slog.Logger, then func()) {
	if p := recover(); p != nil {
		log.Error("internal error in a connection or request", "panic", p, "stack", string(debug.Stack()))
		then()
	}
}
