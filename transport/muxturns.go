package transport

import (
	"context"
	"crypto/tls"
	"io"
	"slices"
)

// MaxAnswers is for how many handshakes in each lane a node computes its first answer at a time. That is most of a handshake's work, and
// more at once would only delay Raft and the renewals. A turn never waits for the peer, so a stranger cannot keep one.
const MaxAnswers = 2

// handshakeInTurn makes the server's side of a TLS handshake when it is its turn. If the caller has probably given up by then, it fails
// without doing the work.
func (m *Mux) handshakeInTurn(ctx context.Context, l *link) (*tls.Conn, error) {
	out := &turnWriter{Writer: l.out, endTurn: func() {}}
	l.out = out
	defer func() { out.endTurn() }()
	conn := tls.Server(l, &tls.Config{MinVersion: tls.VersionTLS13, GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		soon, cancel := WithTimeout(ctx, m.Clock, DialTimeout)
		defer cancel()
		end, err := m.answers.of(isUrgentHello(hello)).take(soon, MaxAnswers, nil)
		if err != nil {
			return nil, err
		}
		out.endTurn = end
		return m.tls.GetConfigForClient(hello)
	}})
	return conn, conn.Handshake()
}

func isUrgentHello(hello *tls.ClientHelloInfo) bool {
	return slices.Contains(hello.SupportedProtos, alpnUrgent) || slices.Contains(hello.SupportedProtos, ALPNRaft)
}

// turnWriter ends a turn when the first answer has been written. That answer fits into the buffer of a new socket.
type turnWriter struct {
	io.Writer
	endTurn func()
}

func (w *turnWriter) Write(b []byte) (int, error) {
	defer w.endTurn()
	return w.Writer.Write(b)
}
