package local

import (
	"context"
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

// headerTimeout limits how long a client may take to send its request headers.
const headerTimeout = 10 * time.Second

// Listen creates the node's unix socket. Commands can connect at once, but their requests wait until Serve is called.
func Listen(ctx context.Context, dataDir string, h http.Handler, clock task.Clock) (*Socket, error) {
	ln, err := transport.ListenSocket(ctx, dataDir)
	if err != nil {
		return nil, err
	}
	return &Socket{ln, &http.Server{ReadHeaderTimeout: headerTimeout, Handler: h}, clock}, nil
}

// Serve answers requests until ctx ends.
func (s *Socket) Serve(ctx context.Context) error {
	failed := make(chan error, 1)
	go func() { failed <- s.server.Serve(s.listener) }()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
	}
	stop, cancel := transport.WithTimeout(context.Background(), s.clock, time.Second)
	defer cancel()
	if s.server.Shutdown(stop) != nil {
		_ = s.server.Close() // end the streaming responses, which never finish by themselves
	}
	<-failed
	return nil
}

// Close removes the socket. It may be called more than once.
func (s *Socket) Close() error {
	_ = s.listener.Close()
	return nil
}
