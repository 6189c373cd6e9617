package web

import (
	"embed"
	"html/template"
	"log/slog"
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

//go:embed page static
var files embed.FS

// Config has the dependencies of the dashboard.
type Config struct {
	API   http.RoundTripper // sends requests to a node's API, with the rights of the user who views the pages
	Clock task.Clock
	Log   *slog.Logger
}

// Site holds the state that all requests to the dashboard share.
type Site struct {
	http.Handler
	api   *transport.APIClient
	clock task.Clock
	log   *slog.Logger
	pages *template.Template

	static   map[string]string   // the URLs of the static files, by name
	decoding *semaphore.Weighted // lets one picture be made at a time, which bounds the memory; other requests for pictures wait
	works    knownWorks
	lastTest atomic.Value // the confirmation of the last test of a webhook, which takeConfirmation could not know otherwise
}

// New returns the HTTP handler of the dashboard.
func New(c Config) *Site {
	mux := http.NewServeMux()
	s := &Site{api: transport.NewAPIClient(c.API), clock: c.Clock, log: c.Log, static: serveStatic(mux), decoding: semaphore.NewWeighted(1)}
	s.pages = template.Must(template.New("").Funcs(templateFuncs(s.static)).ParseFS(files, "page/*.html"))
	for _, p := range pages {
		mux.Handle("GET "+p.path, s.handler(p.show))
	}
	for _, a := range actions {
		mux.Handle("POST "+a.path, s.form(a.run))
	}
	mux.HandleFunc("GET /live", s.live)
	mux.Handle("GET /jobs/{job}/{stage}/{shard}/more", s.handler(moreOutput))
	mux.Handle("GET /jobs/{job}/output/download", s.handler(downloadJobOutput))
	mux.Handle("GET /jobs/{job}/{stage}/{shard}/download", s.handler(download))
	mux.Handle("GET /jobs/{job}/{stage}/{shard}/file/download", s.handler(downloadFile))
	mux.Handle("GET /jobs/{job}/{stage}/{shard}/file/picture", s.handler(sendPicture))
	mux.Handle("GET /jobs/{job}/results/download", s.handler(downloadZip))
	mux.Handle("GET /jobs/{job}/items/download", s.handler(downloadItems))
	mux.Handle("GET /events/download", s.handler(downloadEvents))
	mux.Handle("POST /new", s.handler(submit))
	mux.Handle("POST /jobs/{act}", s.form(actOnAll))
	mux.Handle("POST /jobs/retry", s.form(retryAll))
	mux.Handle("POST /jobs/{ref}/retry", s.form(retryJob))
	mux.Handle("POST /jobs/{job}/{stage}/{shard}/stop", s.form(stopTask))
	mux.Handle("POST /jobs/{job}/{stage}/{shard}/time", s.form(giveTime))
	mux.Handle("POST /jobs/{job}/{stage}/{shard}/again", s.form(rerunTask))
	mux.Handle("POST /schedules/{ref}/time", s.form(changeTime))
	mux.Handle("POST /schedules/{ref}/trigger", s.form(runNow))
	mux.Handle("POST /machines/{node}/yield", s.form(yieldMachine))
	mux.Handle("POST /silences", s.form(silence))
	mux.Handle("POST /dead/retry", s.form(retryFailed))
	mux.Handle("POST /cluster", s.form(page{menu: "Cluster", file: "cluster", load: checkCode}.show))
	mux.Handle("POST /theme", s.form(setTheme))
	mux.Handle("POST /channels", s.form(addChannel))
	mux.Handle("POST /channels/{ref}/test", s.form(testChannel))
	mux.Handle("GET /in", s.handler(func(v *visit) {
		v.Title = "Log in"
		v.render(http.StatusForbidden, "in")
	}))
	mux.Handle("/", s.handler(func(v *visit) { v.err = task.NewProblem(task.ErrNotFound, "There is no page "+v.r.URL.Path+".", "") }))
	s.Handler = withHeaders(http.NewCrossOriginProtection().Handler(mux))
	return s
}

// ShowError answers a request with an error page.
func (s *Site) ShowError(w http.ResponseWriter, r *http.Request, err error) {
	withHeaders(s.handler(func(v *visit) { v.err = err })).ServeHTTP(w, r)
}

// policy is the dashboard's Content-Security-Policy. It allows only the dashboard's own files, and no inline scripts or styles, so injected
// HTML could do no harm.
const policy = "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self'; media-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

func withHeaders(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "same-origin")
		h.Set("Cross-Origin-Opener-Policy", "same-origin")
		h.Set("Cache-Control", "no-store")
		h.Set("X-Accel-Buffering", "no") // nginx would hold back live events and downloads
		next.ServeHTTP(w, r)
	})
}

// page is one page of the dashboard.
type page struct {
	path string           // the pattern for http.ServeMux
	menu string           // the highlighted menu entry, and the page's default title
	file string           // the name of the page's template
	load func(*visit) any // fetches the data for the template
}

// show loads the data of a page and renders it.
func (p page) show(v *visit) {
	v.loadFrame(p.menu)
	if v.err != nil {
		return
	}
	v.Data = p.load(v)
	if v.err == nil {
		v.Done = v.takeConfirmation(v.w, v.r)
		v.render(http.StatusOK, p.file)
	}
}

var pages = []page{
	{"/{$}", "Overview", "overview", overview},
	{"/jobs", "Jobs", "jobs", jobList},
	{"/jobs/{job}", "Jobs", "job", oneJob},
	{"/jobs/{job}/{stage}/{shard}", "Jobs", "shard", oneShard},
	{"/jobs/{job}/{stage}/{shard}/facts", "Jobs", "facts", liveFacts},
	{"/jobs/{job}/{stage}/{shard}/stop", "Jobs", "stop", askToStop},
	{"/jobs/{job}/{stage}/{shard}/time", "Jobs", "time", askForTime},
	{"/jobs/{job}/output", "Jobs", "output", jobOutput},
	{"/jobs/{job}/cancel", "Jobs", "cancel", askToCancel},
	{"/jobs/{job}/delete", "Jobs", "delete", askToDelete},
	{"/jobs/{job}/search", "Jobs", "search", searchJob},
	{"/jobs/{job}/results", "Jobs", "results", jobResults},
	{"/jobs/{job}/{stage}/{shard}/file", "Jobs", "picture", onePicture},
	{"/jobs/{job}/{stage}/{shard}/file/film", "Jobs", "film", oneFilm},
	{"/machines/{node}/check", "Machines", "check", checkMachine},
	{"/machines/{node}/yield", "Machines", "yield", askToYield},
	{"/schedules", "Schedules", "schedules", schedules},
	{"/schedules/{ref}", "Schedules", "schedule", oneSchedule},
	{"/queues", "Queues", "queues", queues},
	{"/machines", "Machines", "machines", machines},
	{"/machines/{node}", "Machines", "machine", oneMachine},
	{"/alerts", "Alerts", "alerts", alerts},
	{"/events", "Events", "log", events},
	{"/cluster", "Cluster", "cluster", cluster},
	{"/new", "New job", "new", newJob},
}

// frame is the data that every template receives. Data has the content of the individual page.
type frame struct {
	Title  string
	Menu   string
	Status *apitype.ClusterView
	Who    apitype.WhoView
	Now    time.Time
	Done   *confirmation   // confirms the action that the user has just taken
	Day    apitype.History // the last day's numbers, for charts
	Theme  string          // "light", "dark", or "" to follow the operating system
	Here   string          // path and query of this page
	Data   any

	Retryable map[task.JobID]bool // the jobs of the page's alerts that a retry can help
	Silences  []task.Silence      // set on the pages that list alerts
}

// Operator reports whether the user may change jobs, schedules, queues and machines.
func (f *frame) Operator() bool { return f.Who.Role == "operator" || f.Who.Role == "admin" }

// Admin reports whether the user has the role admin.
func (f *frame) Admin() bool { return f.Who.Role == "admin" }

// NextTheme returns the theme that the theme button switches to.
func (f *frame) NextTheme() string { return map[string]string{"": "dark", "dark": "light"}[f.Theme] }

// themeCookie stores the colour theme that the user has chosen.
const themeCookie = "lanjobs_theme"

func setTheme(v *visit) {
	setCookie(v.w, themeCookie, v.query.Get("to"), loginLife)
	v.back("")
}

// setCookie sets a cookie that scripts cannot read and that other sites cannot make the browser send.
func setCookie(w http.ResponseWriter, name, value string, life time.Duration) {
	http.SetCookie(w, &http.Cookie{Name: name, Value: value, Path: "/", MaxAge: int(life.Seconds()), HttpOnly: true, SameSite: http.SameSiteStrictMode})
}
