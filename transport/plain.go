package transport

import (
	"bytes"
	"io"
	"net"
	"net/http"
)

// PathInstall begins the only paths that the cluster port serves without TLS. A new machine fetches lanjobs there, perhaps with busybox or
// Windows PowerShell 5.1, which lack TLS 1.3. It checks what it gets against a checksum, and sends no secret.
const PathInstall = "/install/"

// plainHTTP is the protocol name of connections that ask for a path below PathInstall without TLS.
const plainHTTP = "plain"

// peekPlain reads the beginning of a new connection, and reports whether it asks for a path below PathInstall. Those bytes can be read again.
func peekPlain(l *link) (bool, error) {
	const request = http.MethodGet + " " + PathInstall
	begin := make([]byte, len(request)) // shorter than any first message of TLS
	n, err := 0, error(nil)
	for err == nil && n < len(begin) && string(begin[:n]) == request[:n] {
		var more int
		more, err = l.Conn.Read(begin[n:])
		n += more
	}
	l.in = io.MultiReader(bytes.NewReader(begin[:n]), l.Conn)
	return string(begin) == request, err
}

// acceptPlain admits a connection without TLS. It counts as one of a caller without a certificate.
func (m *Mux) acceptPlain(l *link, source string) (*ConnQueue, net.Conn, error) {
	m.mu.Lock()
	to := m.listeners[plainHTTP]
	m.mu.Unlock()
	if to == nil || to.closed.Err() != nil {
		return nil, nil, ErrNotRunning
	}
	l.out = paced(l.Conn, m.Clock)
	return to, l, m.authenticate(l, nil, true, source)
}

// plainServer serves one request on each connection without TLS, so no later request can ask for another path. A download may take as long
// as it makes progress, which the handler must watch.
func plainServer(s Services) *http.Server {
	srv := newServer(s.Install, RateLimitedLog(s.Log, s.Clock))
	srv.ReadTimeout, srv.MaxHeaderBytes = requestTimeout, MaxRequestBytes
	srv.SetKeepAlivesEnabled(false)
	return srv
}
