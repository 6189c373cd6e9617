package endpoint

import (
	"crypto/rand"
	"net"
	"net/url"
)

// listen opens a port on the loopback interface that is protected by a secret, because many programs on Windows cannot use unix sockets.
func (e *Endpoint) listen() error {
	address := "127.0.0.1:0"
	if u, err := url.Parse(e.URL); err == nil && u.Host != "" {
		address = u.Host
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	if e.URL == "" {
		e.URL, e.Secret = "http://"+l.Addr().String(), rand.Text()
	}
	e.serve(l)
	return nil
}

// Spare is never made on Windows, where each task has a port of its own.
type Spare struct{}

// Close does nothing.
func (*Spare) Close() {}
