package node

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"

	"lanjobs/node/api"
	"lanjobs/node/web"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// browsers serves the dashboard on the cluster port. A browser logs in with a token and becomes a client of the cluster. It has
// no certificate, so the hash of a secret cookie identifies it. The API looks up its role at each request.
type browsers struct {
	site  func() *web.Site
	api   *transport.APIClient
	admit func(context.Context, join.LoginRequest) (join.LoginReply, error)
	clock task.Clock
}

// browserCookie is the name of the session cookie. The prefix __Host- makes browsers send it only to this host, and only over TLS.
const browserCookie = "__Host-lanjobs"

// maxStreamTime limits how long a dashboard event stream stays open. The browser then reconnects and is authenticated again, so revoked
// access takes effect. It also limits every other request, except uploads and downloads.
const maxStreamTime = 30 * time.Second

func (inst *instance) browsers() http.Handler {
	own := transport.HandlerConn{Handler: inst.api}
	site := sync.OnceValue(func() *web.Site { return web.New(web.Config{API: own, Clock: inst.cfg.Clock, Log: inst.cfg.Log}) }) // built on first use; most machines never need it
	b := &browsers{site: site, api: transport.NewAPIClient(own), clock: inst.cfg.Clock,
		admit: func(ctx context.Context, q join.LoginRequest) (join.LoginReply, error) {
			return callLeader[join.LoginReply](ctx, inst, transport.MethodLogin, &q)
		}}
	return http.NewCrossOriginProtection().Handler(b)
}

func (b *browsers) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := transport.WithTimeout(r.Context(), b.clock, maxStreamTime)
	defer cancel()
	if web.IsTransfer(r) {
		ctx = r.Context()
	}
	switch known := b.client(ctx, r); {
	case r.URL.Path == "/in" && r.Method == http.MethodPost:
		b.login(w, r)
	case known != nil:
		b.site().ServeHTTP(w, r.WithContext(known))
	case strings.HasPrefix(r.URL.Path, "/static/"):
		b.site().ServeHTTP(w, r)
	default: // any other path shows the login page
		ask := r.Clone(ctx)
		ask.Method = http.MethodGet
		ask.URL.Path = "/in"
		ask.Body = http.NoBody
		b.site().ServeHTTP(w, ask)
	}
}

// client returns a context with the browser's client identity, or nil if the cluster does not know the browser.
func (b *browsers) client(ctx context.Context, r *http.Request) context.Context {
	c, err := r.Cookie(browserCookie)
	if err != nil {
		return nil
	}
	key := browserKey(c.Value)
	ctx = api.WithBrowser(ctx, identity.ClientProof{ID: identity.ClientIDOf(key), Key: key})
	if _, err := b.api.Call(ctx, apitype.WhoAmI); errors.Is(err, task.ErrNotAllowed) {
		return nil
	}
	return ctx
}

// browserKey returns the hash of a cookie, which is all that the cluster stores.
func browserKey(cookie string) []byte {
	sum := sha256.Sum256([]byte("lanjobs browser\x00" + cookie))
	return sum[:]
}

// login exchanges a browser's login token for a session cookie.
func (b *browsers) login(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, transport.MaxRequestBytes)
	token, err := identity.ParseJoinToken(r.PostFormValue("token"))
	cookie := rand.Text()
	if err == nil {
		_, err = b.admit(r.Context(), join.LoginRequest{TokenSecret: token.Secret, Browser: browserKey(cookie), Name: browserName(r.UserAgent())})
	}
	if errors.Is(err, task.ErrNotAllowed) || errors.Is(err, task.ErrInvalid) { // the usual hints are for lanjobs login
		refusal := *task.Explain(err)
		refusal.Hint = "Get a new link on a member: " + paste.Command("lanjobs ui --phone")
		err = &refusal
	}
	if err != nil {
		b.site().ShowError(w, r, err)
		return
	}
	// With SameSite=Lax, a link in an alert message can open the dashboard, but other sites cannot submit forms with this cookie.
	http.SetCookie(w, &http.Cookie{Name: browserCookie, Value: cookie, Path: "/", MaxAge: 400 * 24 * 60 * 60, Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode})
	http.Redirect(w, r, "/", http.StatusSeeOther)
}

// browserName returns a name by which people recognise a browser in a list.
func browserName(agent string) string {
	for _, device := range []string{"iPhone", "iPad", "Android", "Windows", "Macintosh", "CrOS", "Linux"} {
		if strings.Contains(agent, device) {
			return "browser-on-" + device
		}
	}
	return "browser"
}
