package web

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

const (
	ticketLife = time.Minute
	loginLife  = 30 * 24 * time.Hour
)

// Door lets only the browser of one user open the dashboard. "lanjobs ui" creates a ticket, which the browser exchanges for a cookie.
//
// Cookies are sent to every port of a host, so another user of this machine could collect them with a server of their own. That is why
// the other end of a connection must also belong to the same user, on systems that can check this.
type Door struct {
	key   []byte // signs tickets and cookies; deleting its file ends all logins
	about string // identifies the cluster shown, to tell one user's dashboards apart
	port  string
	clock task.Clock

	mu    sync.Mutex
	spent map[string]bool // the nonces of used tickets; true if a ticket was used twice, which ends its login
}

// NewDoor returns the access control for a dashboard that listens on a local port.
func NewDoor(key []byte, about string, port int, clock task.Clock) *Door {
	return &Door{key: key, about: about, port: strconv.Itoa(port), clock: clock, spent: map[string]bool{}}
}

// URL returns a login link for the dashboard. The link works once and expires after a minute.
func (d *Door) URL() string {
	return "http://127.0.0.1:" + d.port + "/in?t=" + d.sign("ticket", rand.Text(), d.clock.Wall().Add(ticketLife))
}

// sign returns a signed ticket or cookie value in the form NONCE.EXPIRY.SIGNATURE.
func (d *Door) sign(what, nonce string, end time.Time) string {
	text := nonce + "." + strconv.FormatInt(end.Unix(), 36)
	return text + "." + d.mac(what, text)
}

func (d *Door) mac(parts ...string) string {
	m := hmac.New(sha256.New, d.key)
	_, _ = m.Write([]byte(strings.Join(parts, "\n")))
	return base64.RawURLEncoding.EncodeToString(m.Sum(nil))
}

// open verifies the signature and expiry of a login ticket or cookie, and returns its nonce.
func (d *Door) open(what, signed string) (nonce string, ok bool) {
	nonce, rest, _ := strings.Cut(signed, ".")
	end, mac, _ := strings.Cut(rest, ".")
	until, err := strconv.ParseInt(end, 36, 64)
	return nonce, err == nil && hmac.Equal([]byte(mac), []byte(d.mac(what, nonce+"."+end))) && d.clock.Wall().Before(time.Unix(until, 0))
}

// Guard wraps a handler so that only logged-in browsers of the same user can reach it.
func (d *Door) Guard(next http.Handler) http.Handler {
	return withHeaders(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !slices.Contains([]string{"127.0.0.1:" + d.port, "localhost:" + d.port, "[::1]:" + d.port}, r.Host):
			refuse(w, "The dashboard answers only at localhost. Open the link that "+paste.Command("lanjobs ui")+" prints.") // a foreign host name that resolves to this machine (DNS rebinding)
		case !sameUser(r):
			refuse(w, "Only the user who started this dashboard can open it. Start your own: "+paste.Command("lanjobs ui"))
		case r.URL.Path == "/hello":
			_, _ = fmt.Fprint(w, d.mac("hello", d.about, r.URL.Query().Get("nonce")))
		case r.URL.Path == "/in":
			d.admit(w, r)
		case !d.admitted(r):
			refuse(w, "Open the dashboard with: "+paste.Command("lanjobs ui"))
		default:
			next.ServeHTTP(w, r)
		}
	}))
}

func refuse(w http.ResponseWriter, why string) { http.Error(w, paste.Plain(why), http.StatusForbidden) }

func (d *Door) cookie() string { return "lanjobs_" + d.port }

// admit exchanges a login ticket for a cookie. It responds with a page that forwards the browser, because after an HTTP redirect from
// another site the browser would not send a SameSite=Strict cookie.
func (d *Door) admit(w http.ResponseWriter, r *http.Request) {
	nonce, ok := d.open("ticket", r.URL.Query().Get("t"))
	if !ok {
		refuse(w, "This link has expired. Get a new one: "+paste.Command("lanjobs ui"))
		return
	}
	d.mu.Lock()
	_, twice := d.spent[nonce]
	d.spent[nonce] = twice
	d.mu.Unlock()
	if twice {
		refuse(w, "This link was used before. Somebody else may have it, so the login that it started has ended. Get a new one: "+paste.Command("lanjobs ui"))
		return
	}
	setCookie(w, d.cookie(), d.sign("login", nonce, d.clock.Wall().Add(loginLife)), loginLife)
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = fmt.Fprint(w, `<!doctype html><meta http-equiv="refresh" content="0;url=/"><title>lanjobs</title><a href="/">Open the dashboard</a>`)
}

func (d *Door) admitted(r *http.Request) bool {
	c, err := r.Cookie(d.cookie())
	if err != nil {
		return false
	}
	nonce, ok := d.open("login", c.Value)
	d.mu.Lock()
	defer d.mu.Unlock()
	return ok && !d.spent[nonce]
}

// Running reports whether this user's dashboard for the same cluster is already running on d's port.
func (d *Door) Running(ctx context.Context) bool {
	nonce := rand.Text()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://127.0.0.1:"+d.port+"/hello?nonce="+nonce, nil)
	if err != nil {
		return false
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	var answer [64]byte
	n, _ := resp.Body.Read(answer[:])
	return hmac.Equal(answer[:n], []byte(d.mac("hello", d.about, nonce)))
}

// ownerKey is the context key for whether a request's connection belongs to the same user.
type ownerKey struct{}

// ConnContext is the hook for http.Server.ConnContext. It caches which user owns a connection, to avoid a lookup for each request.
func (d *Door) ConnContext(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, ownerKey{}, sync.OnceValue(func() bool { return ownConnection(c) }))
}

func sameUser(r *http.Request) bool {
	own, ok := r.Context().Value(ownerKey{}).(func() bool)
	return ok && own()
}
