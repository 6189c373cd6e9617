package local

import (
	"context"
	"errors"
	"net"
	"net/http"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

// Socket serves requests on the unix socket of a data folder. Only the owner of the folder can reach it.
type Socket struct {
	listener net.Listener
	server   *http.Server
	clock    task.Clock
}

// headerTimeout bounds how slowly a client may send its request's head.
const headerTimeout = 10 * time.Second

// Listen opens the socket at once, so that a command that sees the node started finds it. Requests wait until Serve.
func Listen(ctx context.Context, dataDir string, h http.Handler, clock task.Clock) (*Socket, error) {
	ln, err := transport.ListenSocket(ctx, dataDir)
	if err != nil {
		return nil, err
	}
	return &Socket{ln, &http.Server{ReadHeaderTimeout: headerTimeout, Handler: h}, clock}, nil
}

// Serve answers requests until ctx ends.
func (s *Socket) Serve(ctx context.Context) error {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		<-ctx.Done()
		stop, cancel := transport.WithTimeout(context.Background(), s.clock, time.Second)
		defer cancel()
		if s.server.Shutdown(stop) != nil {
			_ = s.server.Close() // end the streams, which never finish by themselves
		}
	}()
	err := s.server.Serve(s.listener)
	if errors.Is(err, http.ErrServerClosed) {
		<-ended
		return nil
	}
	return err
}

// Close removes the socket. Repeating it is harmless.
func (s *Socket) Close() error {
	_ = s.listener.Close()
	return nil
}
