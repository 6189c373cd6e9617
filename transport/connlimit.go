package transport

import (
	"slices"
	"sync"
)

// connLimit limits one kind of connection, in total and per source. Above the limit it closes the oldest connection, preferably of the same
// source. A normal handshake takes milliseconds, so the oldest is probably idle. Refusing the newest would let idle connections lock
// everybody out.
type connLimit struct {
	max, perSource int

	mu   sync.Mutex
	open []limitedConn // oldest first
}

type limitedConn struct {
	link   *link
	source string
}

// add counts a connection and closes another one if there are too many.
func (c *connLimit) add(l *link, source string) {
	c.mu.Lock()
	c.open = append(c.open, limitedConn{l, source})
	excess := c.takeExcess(source)
	c.mu.Unlock()
	if excess != nil {
		_ = excess.Close()
	}
}

// takeExcess removes and returns the connection that has to be closed, if any.
func (c *connLimit) takeExcess(source string) *link {
	oldest, same := 0, 0
	for i, o := range slices.Backward(c.open) {
		if o.source == source {
			oldest, same = i, same+1
		}
	}
	if same <= c.perSource {
		if len(c.open) <= c.max {
			return nil
		}
		oldest = 0
	}
	l := c.open[oldest].link
	c.open = slices.Delete(c.open, oldest, oldest+1)
	return l
}

// remove stops counting a connection.
func (c *connLimit) remove(l *link) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open = slices.DeleteFunc(c.open, func(o limitedConn) bool { return o.link == l })
}

func (c *connLimit) closeAll() {
	c.mu.Lock()
	open := slices.Clone(c.open)
	c.mu.Unlock()
	for _, o := range open {
		_ = o.link.Close()
	}
}
