package node

import (
	"context"
	"crypto/tls"
	"encoding/hex"
	"io"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/members/joining"
	"lanjobs/node/web"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/memnet"
)

// phone is a browser somewhere on the network.
type phone struct {
	t    *testing.T
	http *http.Client
	home string
}

func newPhone(t *testing.T, addr string) *phone {
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	unverified := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, ForceAttemptHTTP2: true} // like a user who accepts the certificate warning
	t.Cleanup(unverified.CloseIdleConnections)
	return &phone{t, &http.Client{Jar: jar, Transport: unverified}, "https://" + addr}
}

func (p *phone) send(method, path, body string, header ...string) (code int, page string) {
	p.t.Helper()
	r, err := http.NewRequest(method, p.home+path, strings.NewReader(body))
	if err != nil {
		p.t.Fatal(err)
	}
	r.Header.Set("User-Agent", "Mozilla/5.0 (iPhone)")
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	for i := 0; i+1 < len(header); i += 2 {
		if r.Header.Set(header[i], header[i+1]); header[i] == "Host" {
			r.Host = header[i+1]
		}
	}
	resp, err := p.http.Do(r)
	if err != nil {
		p.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		p.t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

// sees reports whether the phone gets a page of the dashboard.
func (p *phone) sees(header ...string) bool {
	p.t.Helper()
	_, page := p.send("GET", "/machines", "", header...)
	return strings.Contains(page, "<h1>Machines</h1>")
}

func (p *phone) login(token identity.JoinToken, header ...string) int {
	p.t.Helper()
	code, _ := p.send("POST", "/in", url.Values{"token": {token.String()}}.Encode(), header...)
	return code
}

// portOfCluster runs a cluster of one machine and returns its address. token creates a single-use login token.
func portOfCluster(t *testing.T) (inst *instance, addr string, token func(fsm.Role) identity.JoinToken) {
	t.Helper()
	cfg := founderConfig(t, t.TempDir(), loopbackPort(t))
	if _, err := joining.CreateCluster(cfg, "home"); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	n, err := Open(ctx, cfg)
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() { done <- n.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	inst = n.live.Load()
	<-inst.life.started
	authority, err := inst.identity.Cluster.Fingerprint()
	if err != nil {
		t.Fatal(err)
	}
	return inst, cfg.Listen, func(role fsm.Role) identity.JoinToken {
		out := identity.NewJoinToken(authority)
		if err := inst.core.commit(ctx, &fsm.CreateToken{ID: "t" + string(role), Hash: identity.HashSecret(out.Secret), TTL: task.Hour, Uses: 1, Role: role, By: "anna"}); err != nil {
			t.Fatal(err)
		}
		return out
	}
}

// A phone logs in with a single-use token. Nobody can reuse the token, and revoking the client locks the phone out at once.
func TestBrowsersOnTheClusterPort(t *testing.T) {
	m, addr, token := portOfCluster(t)
	viewer := token(fsm.RoleViewer)
	own, thief := newPhone(t, addr), newPhone(t, addr)
	if own.sees() {
		t.Fatal("it is open for everybody")
	}
	if code := own.login(viewer, "Sec-Fetch-Site", "cross-site"); code != http.StatusForbidden || own.sees() {
		t.Errorf("a page of another site logged the browser in: %d", code)
	}
	if own.login(viewer); !own.sees() {
		t.Fatal("the token does not let the phone in")
	}
	if code := thief.login(viewer); code != http.StatusForbidden || thief.sees() {
		t.Errorf("the token works twice: %d", code)
	}
	if code := thief.login(token(fsm.RoleAdmin)); code != http.StatusForbidden || thief.sees() {
		t.Errorf("a browser became an admin: %d", code)
	}
	if thief.sees("Cookie", browserCookie+"="+strings.Repeat("A", 26)) || thief.sees("Host", "evil.example.com") {
		t.Error("a made-up cookie or name opens the dashboard")
	}
	var client fsm.Client
	m.core.Ledger.Read(func(s *fsm.State) { client = *s.Clients[0] })
	if client.Name != "browser-on-iPhone" || client.Role != fsm.RoleViewer || client.By != "anna" {
		t.Errorf("the cluster lists %+v", client)
	}
	if thief.sees("Cookie", browserCookie+"="+client.ID) || thief.sees("Cookie", browserCookie+"="+hex.EncodeToString(client.Key)) {
		t.Error("what the cluster stores opens the dashboard")
	}
	if code, _ := own.send("POST", "/machines/here/drain", "", "Origin", own.home); code != http.StatusForbidden {
		t.Errorf("a viewer drains a machine: %d", code)
	}
	if code, page := own.send("GET", "/v1/backup", ""); code == http.StatusOK {
		t.Errorf("a browser gets a backup: %.80s", page)
	}
	if err := m.core.commit(t.Context(), &fsm.RemoveClient{ID: client.ID}); err != nil {
		t.Fatal(err)
	}
	if own.sees() {
		t.Error("it is open after its access was ended")
	}
}

// A reverse proxy with a certificate of its own may stand before the cluster port.
func TestBrowsersBehindAProxy(t *testing.T) {
	_, addr, token := portOfCluster(t)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "https", Host: addr})
	proxy.Transport = &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}
	front := httptest.NewTLSServer(proxy)
	t.Cleanup(front.Close)
	p := newPhone(t, front.Listener.Addr().String())
	if p.login(token(fsm.RoleOperator), "Origin", p.home, "Sec-Fetch-Site", "same-origin"); !p.sees() {
		t.Fatal("the token does not let the browser in")
	}
	if code, _ := p.send("POST", "/machines/here/drain", "", "Origin", p.home, "Sec-Fetch-Site", "same-origin"); code != http.StatusOK {
		t.Errorf("an operator cannot drain a machine: %d", code)
	}
}

// A form that fails shows a page with the reason, and a link back to the form.
func TestFailedFormsLinkBack(t *testing.T) {
	_, addr, token := portOfCluster(t)
	p, once := newPhone(t, addr), token(fsm.RoleOperator)
	p.login(once)
	if _, page := newPhone(t, addr).send("POST", "/in", "token="+once.String()); !strings.Contains(page, "used up") || !strings.Contains(page, `href="/in"`) {
		t.Errorf("a used token gives:\n%s", page)
	}
	if _, page := p.send("POST", "/queues/default/limit", "max=x&back=/queues"); !strings.Contains(page, `href="/queues"`) {
		t.Errorf("an invalid limit gives:\n%s", page)
	}
}

const jobFormType = "multipart/form-data; boundary=cut"

func jobForm(text string) string {
	return "--cut\r\nContent-Disposition: form-data; name=job\r\n\r\n" + text + "\r\n--cut--\r\n"
}

func TestSearchFindsWholeLabels(t *testing.T) {
	_, addr, token := portOfCluster(t)
	p := newPhone(t, addr)
	p.login(token(fsm.RoleOperator))
	p.send("POST", "/new", jobForm("name: films\nlabels: {team: red}\nrun: echo"), "Content-Type", jobFormType)
	if _, page := p.send("GET", "/jobs?q=team%3Dred", ""); !strings.Contains(page, "films") {
		t.Errorf("the job was not found:\n%s", page)
	}
}

// A video may need much longer than a page.
func TestOnlyFilesOutlastTheStreamTime(t *testing.T) {
	for path, want := range map[string]bool{"GET /jobs/j1/main/0/file/download?name=film.mkv": true, "POST /new": true, "GET /live": false} {
		synctest.Test(t, func(t *testing.T) {
			slow := transport.HandlerConn{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/v1/whoami" || r.URL.Path == "/v1/status" {
					_, _ = io.WriteString(w, `{"role":"operator"}`)
				} else if async.Sleep(r.Context(), memnet.NewClock(), 2*maxStreamTime) {
					_, _ = io.WriteString(w, `{"note":"the end"}`)
				}
			})}
			clock := memnet.NewClock()
			b := &browsers{api: transport.NewAPIClient(slow), clock: clock, site: func() *web.Site {
				return web.New(web.Config{API: slow, Clock: clock, Log: slog.New(slog.DiscardHandler)})
			}}
			method, target, _ := strings.Cut(path, " ")
			w, r, start := httptest.NewRecorder(), httptest.NewRequest(method, target, strings.NewReader(jobForm("run: echo"))), time.Now()
			r.Header.Set("Content-Type", jobFormType)
			r.AddCookie(&http.Cookie{Name: browserCookie, Value: "known"})
			if b.ServeHTTP(w, r); strings.Contains(w.Body.String(), "the end") != want || (time.Since(start) > maxStreamTime) != want {
				t.Errorf("%s ended after %s with %q", path, time.Since(start), w.Body)
			}
		})
	}
}
