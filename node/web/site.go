package web

import (
	"bytes"
	"context"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"errors"
	"html/template"
	"io/fs"
	"log/slog"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"
	"unicode"

	"lanjobs/task"
	"lanjobs/transport"
)

//go:embed page static
var files embed.FS

// Config says what a Site needs.
type Config struct {
	API   http.RoundTripper // leads to the API of a node, with the rights of the person who looks at the pages
	Clock task.Clock
	Log   *slog.Logger
}

// Site serves the pages.
type Site struct {
	api    *transport.APIClient
	clock  task.Clock
	log    *slog.Logger
	static map[string]asset // by name with hash
	pages  *template.Template
}

// asset is a file that browsers may keep for ever, since its name has a hash of its content.
type asset struct {
	kind string
	text []byte
}

// New returns the handler of the whole dashboard.
func New(c Config) http.Handler {
	s := &Site{api: transport.NewAPIClient(c.API), clock: c.Clock, log: c.Log, static: map[string]asset{}}
	names := s.assets()
	s.pages = template.Must(template.New("").Funcs(s.words(names)).ParseFS(files, "page/*.html"))
	mux := http.NewServeMux()
	for _, p := range pages {
		mux.HandleFunc("GET "+p.path, func(w http.ResponseWriter, r *http.Request) { s.show(w, r, p) })
	}
	for _, a := range actions {
		mux.HandleFunc("POST "+a.path, func(w http.ResponseWriter, r *http.Request) { s.act(w, r, a) })
	}
	mux.HandleFunc("GET /live", s.live)
	mux.HandleFunc("GET /in", func(w http.ResponseWriter, r *http.Request) {
		s.render(w, http.StatusForbidden, "in", &frame{Title: "Log in", Now: s.clock.Wall(), Theme: theme(r)})
	})
	mux.HandleFunc("GET /jobs/{job}/{stage}/{shard}/more", s.moreOutput)
	mux.HandleFunc("GET /jobs/{job}/{stage}/{shard}/download", s.download)
	mux.HandleFunc("GET /static/{name}", s.serveStatic)
	mux.HandleFunc("GET /events/download", s.downloadEvents)
	mux.HandleFunc("POST /new", s.submit)
	mux.HandleFunc("POST /jobs/{act}", s.actOnAll)
	mux.HandleFunc("POST /dead/retry", s.retryDead)
	mux.HandleFunc("POST /cluster", s.checkCode)
	mux.HandleFunc("POST /theme", s.setTheme)
	mux.HandleFunc("POST /channels", s.addChannel)
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		s.fail(w, r, task.NewProblem(task.ErrNotFound, "There is no page "+r.URL.Path+".", ""))
	})
	return withHeaders(http.NewCrossOriginProtection().Handler(mux))
}

// assets loads the static files and returns their names with hashes.
func (s *Site) assets() map[string]string {
	names := map[string]string{}
	entries, err := fs.ReadDir(files, "static")
	if err != nil {
		panic(err) // they are part of the program
	}
	for _, e := range entries {
		text, err := files.ReadFile("static/" + e.Name())
		if err != nil {
			panic(err)
		}
		sum := sha256.Sum256(text)
		base, kind, _ := strings.Cut(e.Name(), ".")
		name := base + "-" + hex.EncodeToString(sum[:6]) + "." + kind
		names[e.Name()] = "/static/" + name
		s.static[name] = asset{mime.TypeByExtension(path.Ext(name)), text}
	}
	return names
}

func (s *Site) serveStatic(w http.ResponseWriter, r *http.Request) {
	a, found := s.static[r.PathValue("name")]
	if !found {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Type", a.kind)
	w.Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	_, _ = w.Write(a.text)
}

// policy lets a page use nothing but its own files. Scripts and styles inside the page are refused, so text that somehow became HTML
// could still do nothing.
const policy = "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

func withHeaders(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "same-origin")
		h.Set("Cross-Origin-Opener-Policy", "same-origin")
		h.Set("Cache-Control", "no-store")
		next.ServeHTTP(w, r)
	})
}

// page is one page of the dashboard.
type page struct {
	path string // as in http.ServeMux
	menu string // the entry of the menu that is marked
	file string // name of its template
	load func(context.Context, *visit) (title string, data any, err error)
}

var pages = []page{
	{"/{$}", "Overview", "overview", overview},
	{"/jobs", "Jobs", "jobs", jobList},
	{"/jobs/{job}", "Jobs", "job", oneJob},
	{"/jobs/{job}/{stage}/{shard}", "Jobs", "shard", oneShard},
	{"/jobs/{job}/search", "Jobs", "search", searchJob},
	{"/machines/{node}/check", "Machines", "check", checkMachine},
	{"/schedules", "Schedules", "schedules", schedules},
	{"/queues", "Queues", "queues", queues},
	{"/machines", "Machines", "machines", machines},
	{"/machines/{node}", "Machines", "machine", oneMachine},
	{"/alerts", "Alerts", "alerts", alerts},
	{"/events", "Events", "log", events},
	{"/cluster", "Cluster", "cluster", cluster},
	{"/new", "New job", "new", newJob},
}

// visit is one request for a page.
type visit struct {
	api    *transport.APIClient
	r      *http.Request
	clock  task.Clock
	now    time.Time
	status task.ClusterView
	who    transport.WhoView
	day    task.History // of pages that show curves, see remember
}

// asked returns those of the named parameters of the page that have a value.
func (v *visit) asked(names ...string) url.Values {
	query := v.r.URL.Query()
	maps.DeleteFunc(query, func(name string, values []string) bool { return values[0] == "" || !slices.Contains(names, name) })
	return query
}

// remember fetches the last day's history for a page's charts. If that fails, the page has no charts.
func (v *visit) remember(ctx context.Context) { _ = v.api.Get(ctx, "/v1/history", &v.day) }

// frame is what surrounds the content of every page.
type frame struct {
	Title  string
	Menu   string
	Status *task.ClusterView
	Who    transport.WhoView
	Now    time.Time
	Done   string // what an action has just done
	Day    *task.History
	Theme  string // light, dark, or "" = that of the system
	Here   string // path and query of this page
	Data   any
}

// Operator reports whether the person may change jobs, schedules, queues and machines.
func (f *frame) Operator() bool { return f.Who.Role == "operator" || f.Who.Role == "admin" }

// themeCookie has the theme that the person has chosen.
const themeCookie = "lanjobs_theme"

func theme(r *http.Request) string {
	if c, err := r.Cookie(themeCookie); err == nil && (c.Value == "light" || c.Value == "dark") {
		return c.Value
	}
	return ""
}

// NextTheme returns the theme that the theme button switches to.
func (f *frame) NextTheme() string { return map[string]string{"": "dark", "dark": "light"}[f.Theme] }

func (s *Site) setTheme(w http.ResponseWriter, r *http.Request) {
	if s.readForm(w, r) {
		http.SetCookie(w, &http.Cookie{Name: themeCookie, Value: r.URL.Query().Get("to"), Path: "/", MaxAge: int(loginLife.Seconds()), HttpOnly: true, SameSite: http.SameSiteStrictMode})
		s.back(w, r, "")
	}
}

// Admin reports whether the person may change who hears of alerts.
func (f *frame) Admin() bool { return f.Who.Role == "admin" }

// show answers with a page.
func (s *Site) show(w http.ResponseWriter, r *http.Request, p page) {
	v, err := s.visit(r)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	title, data, err := p.load(r.Context(), v)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	s.render(w, http.StatusOK, p.file, &frame{Title: title, Menu: p.menu, Status: &v.status, Who: v.who, Now: v.now, Done: said(w, r), Day: &v.day, Theme: theme(r), Here: r.URL.RequestURI(), Data: data})
}

// visit asks what every page shows: the state of the cluster, and who is looking.
func (s *Site) visit(r *http.Request) (*visit, error) {
	v := &visit{api: s.api, r: r, clock: s.clock, now: s.clock.Wall()}
	status := "/v1/status"
	if r.URL.Path != "/" { // only the overview shows these jobs
		status += "?no_jobs=1"
	}
	if err := s.api.Get(r.Context(), status, &v.status); err != nil {
		return nil, err
	}
	return v, s.api.Get(r.Context(), "/v1/whoami", &v.who)
}

func (s *Site) render(w http.ResponseWriter, code int, file string, f *frame) {
	var out bytes.Buffer // buffered, so that a template error sends no partial page
	if err := s.pages.ExecuteTemplate(&out, file, f); err != nil {
		s.log.Error("a page of the dashboard could not be made", "page", file, "error", err)
		http.Error(w, "lanjobs could not make this page: "+err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(code)
	text := out.Bytes()
	if file != "new" { // a job file in the editor must come back unchanged
		text = bytes.Map(visible, text)
	}
	_, _ = w.Write(text)
}

// visible replaces characters with which a name could reverse the text around it, or control a terminal into which it is pasted.
func visible(r rune) rune {
	if r < ' ' && !unicode.IsSpace(r) || r > '~' && unicode.In(r, unicode.Cc, unicode.Bidi_Control) {
		return unicode.ReplacementChar
	}
	return r
}

// fail answers with a page that says what is wrong and what helps.
func (s *Site) fail(w http.ResponseWriter, r *http.Request, err error) {
	if r.Context().Err() != nil {
		return // the browser has disconnected
	}
	p := task.Explain(err)
	code := http.StatusBadGateway
	switch {
	case errors.Is(err, transport.ErrNoNode):
		p = &task.Problem{Detail: "No lanjobs node runs on this machine.", Hint: "Start one: lanjobs serve. Or use the cluster from here: lanjobs login MACHINE. This page goes on by itself."}
		code = http.StatusServiceUnavailable
	case errors.Is(err, task.ErrNotFound):
		code = http.StatusNotFound
	case errors.Is(err, task.ErrNotAllowed):
		code = http.StatusForbidden
	case errors.Is(err, task.ErrNoLeader):
		code = http.StatusServiceUnavailable
	case errors.Is(err, task.ErrInvalid):
		code = http.StatusBadRequest
	case errors.Is(err, task.ErrConflict):
		code = http.StatusConflict
	}
	if code >= http.StatusInternalServerError && r.Method == http.MethodGet {
		w.Header().Set("Refresh", "3") // until a node answers
	}
	s.render(w, code, "problem", &frame{Title: "Problem", Now: s.clock.Wall(), Theme: theme(r), Data: p})
}
