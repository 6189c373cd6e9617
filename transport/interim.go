package transport

import (
	"maps"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"sync"
	"time"

	"lanjobs/task"
)

// headerProgress asks the server for a response "102 Processing" whenever the request has made progress. Other clients get none, because
// some would take it for the final response.
const headerProgress = "Lanjobs-Progress"

// interimEvery is the shortest time before and between interim responses.
const interimEvery = 500 * time.Millisecond

// roundTrip sends a request. If somebody listens for its progress, interim responses and the body of the final response count as such.
func roundTrip(to http.RoundTripper, req *http.Request) (*http.Response, error) {
	ctx := req.Context()
	if ctx.Value(progressKey{}) == nil {
		return to.RoundTrip(req)
	}
	req.Header.Set(headerProgress, "1")
	resp, err := to.RoundTrip(req.WithContext(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		Got1xxResponse: func(int, textproto.MIMEHeader) error {
			Progress(ctx)
			return nil
		},
	})))
	if err == nil && resp.StatusCode < http.StatusBadRequest {
		resp.Body = WithProgress(ctx, resp.Body)
	}
	return resp, err
}

// ReportProgress returns a handler that tells the client of the progress of its request, if the client has asked for that. The arrival of
// the request's body is progress too.
func ReportProgress(h http.Handler, clock task.Clock) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get(headerProgress) == "" {
			h.ServeHTTP(w, r)
			return
		}
		interim := &interimWriter{ResponseWriter: w, clock: clock, header: http.Header{}, told: clock.Awake()}
		defer interim.beginFinal()
		r = r.WithContext(OnProgress(r.Context(), interim.tell))
		if r.Body != nil && r.Body != http.NoBody {
			r.Body = WithProgress(r.Context(), r.Body)
		}
		h.ServeHTTP(interim, r)
	})
}

// interimWriter is an http.ResponseWriter that other goroutines can send interim responses through, until the final response begins.
type interimWriter struct {
	http.ResponseWriter
	clock  task.Clock
	header http.Header // of the final response; an interim response reads the real header at any time

	mu      sync.Mutex
	told    time.Duration // when the last interim response was sent, or the request began
	busy    bool          // an interim response is being written
	final   bool
	writing sync.WaitGroup
}

// tell sends an interim response in the background, unless one was sent a moment ago.
func (w *interimWriter) tell() {
	now := w.clock.Awake()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.final || w.busy || now-w.told < interimEvery {
		return
	}
	w.told, w.busy = now, true
	w.writing.Go(func() {
		w.ResponseWriter.WriteHeader(http.StatusProcessing)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.busy = false
	})
}

// beginFinal ends the interim responses, and gives the real ResponseWriter to the handler.
func (w *interimWriter) beginFinal() {
	w.mu.Lock()
	begun := w.final
	w.final = true
	w.mu.Unlock()
	if !begun {
		w.writing.Wait()
		maps.Copy(w.ResponseWriter.Header(), w.header)
		w.header = w.ResponseWriter.Header()
	}
}

func (w *interimWriter) Header() http.Header { return w.header }

func (w *interimWriter) WriteHeader(status int) {
	w.beginFinal()
	w.ResponseWriter.WriteHeader(status)
}

func (w *interimWriter) Write(b []byte) (int, error) {
	w.beginFinal()
	return w.ResponseWriter.Write(b)
}

// FlushError is called by http.ResponseController.
func (w *interimWriter) FlushError() error {
	w.beginFinal()
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// Unwrap lets http.ResponseController set the deadlines of the connection.
func (w *interimWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
