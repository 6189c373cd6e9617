package notify

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"sync"

	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/matrix"
	"github.com/nicholas-fedor/shoutrrr/pkg/types"
)

// matrix sends a message to each room. All rooms and messages of a URL share one login, because Synapse allows only five, and then one in
// five minutes.
func (c *call) matrix(ctx context.Context, fresh *matrix.Service, m message) error {
	service := c.logins.keep(c.pasted, fresh)
	send := func(ctx context.Context, client types.HTTPClient, e *exchange, params types.Params) error {
		err := service.SendContext(context.WithValue(ctx, clientKey{}, client), m.whole(), &params)
		if e.status == http.StatusUnauthorized {
			c.logins.drop(c.pasted, service) // the next try logs in again
		}
		return c.problem(e, err)
	}
	rooms := distinct(service.Config.Rooms)
	if len(rooms) == 0 {
		lister := &roomLister{exchange: c.exchange(ctx)}
		err := send(ctx, lister, lister.exchange, nil)
		if len(lister.rooms) == 0 {
			return err
		}
		rooms = lister.rooms
	}
	return c.toEach(ctx, rooms, func(ctx context.Context, i int) error {
		e := c.exchange(ctx)
		return send(ctx, e, e, types.Params{"rooms": rooms[i]})
	})
}

// roomLister finds the rooms of a URL that names none, which are all that the account has joined. The library would go on to send to all
// of them, so roomLister stops it once it has fetched the list.
type roomLister struct {
	*exchange
	rooms []string
}

// Do implements types.HTTPClient.
func (l *roomLister) Do(r *http.Request) (*http.Response, error) {
	resp, err := l.exchange.Do(r)
	if err != nil || !strings.HasSuffix(r.URL.Path, "/joined_rooms") {
		return resp, err
	}
	var joined struct {
		Rooms []string `json:"joined_rooms"`
	}
	_ = json.Unmarshal(l.answer, &joined) // another answer names no room
	l.rooms = joined.Rooms
	return nil, errors.New("the account has joined no room")
}

// clientKey is the key of a request's HTTP client in its context.
type clientKey struct{}

// contextClient lets concurrent messages share a service. It passes each request to the client in its context.
type contextClient struct{}

// Do implements types.HTTPClient.
func (contextClient) Do(r *http.Request) (*http.Response, error) {
	return r.Context().Value(clientKey{}).(types.HTTPClient).Do(r)
}

// maxLogins is how many logins are kept. When there are more, as after many changes of URLs, all log in again.
const maxLogins = 100

// matrixLogins keeps the library's service for each URL, because the service holds the access token.
type matrixLogins struct {
	mu       sync.Mutex
	services map[string]*matrix.Service
}

// keep returns the service for a URL. If there is none yet, it keeps the fresh one.
func (l *matrixLogins) keep(pasted string, fresh *matrix.Service) *matrix.Service {
	l.mu.Lock()
	defer l.mu.Unlock()
	if kept := l.services[pasted]; kept != nil {
		return kept
	}
	if l.services == nil || len(l.services) >= maxLogins {
		l.services = map[string]*matrix.Service{}
	}
	fresh.SetHTTPClient(contextClient{})
	l.services[pasted] = fresh
	return fresh
}

// drop forgets a service, unless a newer one has replaced it.
func (l *matrixLogins) drop(pasted string, service *matrix.Service) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.services[pasted] == service {
		delete(l.services, pasted)
	}
}
