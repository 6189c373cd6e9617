// Package allowance bounds how many requests the callers of the API may have under way at once.
package allowance

import (
	"context"
	"net/http"
	"sync"
)

// Allowance limits the concurrent requests of one kind of caller. The owner, other members and clients each have their own, so that they
// cannot crowd each other out.
type Allowance struct {
	Requests, Streams Quota // beyond them a caller gets 429
	Submits, Bulks    Gate  // requests with job files in memory; more wait
}

// All has the allowances of all callers. Routes without authentication are not counted.
type All struct {
	Owner, Members, Clients Allowance
	// Callers that this member does not know, while it asks the leader about them. Anybody can make up a cookie.
	UnknownCerts, UnknownCookies Quota
}

// New returns the allowances of an API that nobody uses yet.
func New() *All {
	return &All{
		Owner:   Allowance{Quota{all: 256, each: 256}, Quota{all: 1024, each: 1024}, make(Gate, 16), make(Gate, 6)},
		Members: Allowance{Quota{all: 512, each: 256}, Quota{all: 1024, each: 512}, make(Gate, 16), make(Gate, 6)},
		Clients: Allowance{Quota{all: 96, each: 32}, Quota{all: 512, each: 128}, make(Gate, 8), make(Gate, 2)},

		UnknownCerts:   Quota{all: 512, each: 128},
		UnknownCookies: Quota{all: 96, each: 32},
	}
}

// Quota bounds how many requests are under way, in all and of one caller.
type Quota struct {
	all, each int

	mu  sync.Mutex
	sum int
	now map[string]int
}

// Enter counts a request, unless there are too many.
func (q *Quota) Enter(who string) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.sum >= q.all || q.now[who] >= q.each {
		return false
	}
	if q.now == nil {
		q.now = map[string]int{}
	}
	q.sum++
	q.now[who]++
	return true
}

// Leave ends a request that Enter has counted.
func (q *Quota) Leave(who string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.sum--
	if q.now[who]--; q.now[who] == 0 {
		delete(q.now, who)
	}
}

// Used returns how many requests are under way.
func (q *Quota) Used() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.sum
}

// Gate is a semaphore that limits concurrent requests.
type Gate chan struct{}

func (g Gate) Leave() { <-g }

// Place waits until the request may proceed. It returns the context's error if that ends first.
func (g Gate) Place(r *http.Request) error {
	select {
	case g <- struct{}{}:
		return nil
	case <-r.Context().Done():
		return context.Cause(r.Context())
	}
}
