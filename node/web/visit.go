package web

import (
	"bytes"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"unicode"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// visit is one request from a browser. It remembers the first error: after that, get and send do nothing, and the
// browser gets an error page. Handlers therefore need not check each call.
type visit struct {
	*Site
	frame
	w     http.ResponseWriter
	r     *http.Request
	query url.Values
	err   error
}

// handler returns an HTTP handler that calls f, and shows an error page if f has recorded an error.
func (s *Site) handler(f func(*visit)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		v := &visit{Site: s, Now: s.clock.Wall(), Here: r.URL.RequestURI(), w: w, r: r, query: r.URL.Query()}
		if c, err := r.Cookie(themeCookie); err == nil && (c.Value == "light" || c.Value == "dark") {
			v.Theme = c.Value
		}
		f(v)
		if v.err != nil && r.Context().Err() == nil {
			v.showError()
		}
	}
}

// form returns an HTTP handler that reads a small form from the request's body, and then calls f. It shows an error page if either fails.
func (s *Site) form(f func(*visit)) http.HandlerFunc {
	return s.handler(func(v *visit) {
		v.r.Body = http.MaxBytesReader(v.w, v.r.Body, 64<<10)
		if err := v.r.ParseForm(); err != nil {
			v.err = task.NewProblem(task.ErrInvalid, "This form could not be read: "+err.Error()+".", "Go back and try again.")
			return
		}
		f(v)
	})
}

// get sends a request to the API and returns its reply.
func (v *visit) get[B, R any](e apitype.Endpoint[B, R]) R {
	reply := new(R)
	if v.err == nil {
		reply, v.err = v.api.Call(v.r.Context(), e)
	}
	return *reply
}

// try asks the API for a part without which the page still works. It reports whether it has a reply, and records no error.
func (v *visit) try[R any](e apitype.Endpoint[apitype.None, R]) (_ R, ok bool) {
	quiet := visit{Site: v.Site, r: v.r, err: v.err}
	reply := quiet.get(e)
	return reply, quiet.err == nil
}

// send sends a write request to the API, and returns its reply. The request id comes from the form, so a double click acts only once. If
// one form causes several requests, step makes their ids differ.
func (v *visit) send[B, R any](e apitype.Endpoint[B, R], step string) R {
	e.ID = task.RequestID(v.r.PostForm.Get("request") + step)
	return v.get(e)
}

// askedJob fetches the job that the page's URL names.
func (v *visit) askedJob() apitype.JobView { return v.get(apitype.GetJob.At(v.r.PathValue("job"))) }

// askedShard fetches the shard that the page's URL names.
func (v *visit) askedShard() apitype.ShardView {
	return v.get(apitype.GetShard.At(v.r.PathValue("job"), v.r.PathValue("stage"), v.r.PathValue("shard")))
}

// params returns a copy of the page's query with only the named, non-empty parameters.
func (v *visit) params(names ...string) url.Values {
	query := v.query.Clone()
	maps.DeleteFunc(query, func(name string, values []string) bool { return values[0] == "" || !slices.Contains(names, name) })
	return query
}

// loadFrame fetches what every page shows: the state of the cluster, and the user's name and role.
func (v *visit) loadFrame(menu string) {
	status := apitype.GetStatus
	if v.r.URL.Path != "/" { // only the overview needs the list of recent jobs
		status = status.Set("no_jobs", "1")
	}
	v.Title, v.Menu = menu, menu
	v.Status, v.Who = new(v.get(status)), v.get(apitype.WhoAmI)
}

// loadHistory fetches the last day's numbers for a page's charts. If that fails, the page has no charts.
func (v *visit) loadHistory() { v.Day, _ = v.try(apitype.GetHistory) }

// render executes a template and sends the page.
func (v *visit) render(status int, file string) {
	var out bytes.Buffer // buffered, so that a template error sends no partial page
	if err := v.pages.ExecuteTemplate(&out, file, &v.frame); err != nil {
		v.log.Error("cannot render a dashboard page", "page", file, "error", err)
		http.Error(v.w, "lanjobs could not render this page: "+err.Error(), http.StatusInternalServerError)
		return
	}
	v.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	v.w.WriteHeader(status)
	text := []byte(paste.Plain(out.String()))
	if file != "new" { // what was typed into a form must come back unchanged; that page calls "shown" for other texts
		text = bytes.Map(visible, text)
	}
	_, _ = v.w.Write(text)
}

// showError renders a page with the request's error and its hint.
func (v *visit) showError() {
	p := task.Explain(v.err)
	status := transport.StatusOf(p)
	if errors.Is(v.err, transport.ErrNoNode) {
		p = &task.Problem{Detail: "No lanjobs node runs on this machine.", Hint: "Start one: " + paste.Command("lanjobs serve") + " · Or use the cluster from here: " + paste.Command("lanjobs login MACHINE") + " · This page reloads by itself."}
		status = http.StatusServiceUnavailable
	} else if status == http.StatusInternalServerError {
		status = http.StatusBadGateway
	}
	if status >= http.StatusInternalServerError && v.r.Method == http.MethodGet {
		v.w.Header().Set("Refresh", "3") // the browser retries until a node answers
	}
	if v.r.PostForm.Has("back") { // "Try again" must lead to the form, not to the URL that it posts to
		v.Here = v.formPage()
	}
	v.frame = frame{Title: "Problem", Here: v.Here, Now: v.Now, Theme: v.Theme, Data: p}
	v.render(status, "problem")
}

// abortDownload breaks the connection and does not return. Otherwise the browser would show a part of a file as complete.
func (v *visit) abortDownload(err error) {
	v.log.Warn("a download ended early", "error", err)
	panic(http.ErrAbortHandler)
}

// visible replaces control characters and bidirectional overrides. A name could use them to reverse the text around it, or to control a
// terminal into which it is pasted.
func visible(r rune) rune {
	isASCIIControl := r < ' ' && !unicode.IsSpace(r)
	isOtherControl := r > '~' && unicode.In(r, unicode.Cc, unicode.Bidi_Control)
	if isASCIIControl || isOtherControl {
		return unicode.ReplacementChar
	}
	return r
}
