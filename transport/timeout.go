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

// HandshakeTimeout is the timeout for the handshake of a new connection.
const HandshakeTimeout = 5 * time.Second

// WithTimeout is like context.WithTimeout, but uses the given clock. After the timeout, context.Cause returns context.DeadlineExceeded. The
// caller must call the cancel function.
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

// Handshake calls exchange, which sends and receives the first messages on a new connection. If exchange fails or ctx ends first,
// Handshake closes the connection and returns the reason.
func Handshake(ctx context.Context, conn net.Conn, exchange func() error) error {
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	err := exchange()
	if !stop() {
		err = context.Cause(ctx)
	}
	if err != nil {
		_ = conn.Close()
	}
	return err
}

// StopReading makes reads of a request body fail once ctx ends. The handler must call done before it returns, because the ResponseWriter must
// not be used afterwards.
func StopReading(ctx context.Context, w http.ResponseWriter) (done func()) {
	return expireWith(ctx, http.NewResponseController(w).SetReadDeadline)
}

// StopWriting makes writes of a response fail once ctx ends. The handler must call done before it returns.
func StopWriting(ctx context.Context, w http.ResponseWriter) (done func()) {
	return expireWith(ctx, http.NewResponseController(w).SetWriteDeadline)
}

func expireWith(ctx context.Context, setDeadline func(time.Time) error) (done func()) {
	acted := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(acted)
		_ = setDeadline(time.Unix(1, 0)) // this fails harmlessly for a forwarded request, which has no connection
	})
	return func() {
		if !stop() {
			<-acted
		}
	}
}

// RecoverPanic logs a panic and calls a clean-up function, so that one peer cannot crash the node. The goroutine that serves a connection or
// request must defer it.
func RecoverPanic(log *slog.Logger, then func()) {
	if p := recover(); p != nil {
		log.Error("internal error in a connection or request", "panic", p, "stack", string(debug.Stack()))
		then()
	}
}
