package web

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"net/textproto"
	"net/url"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

const (
	// uploadStall is how long a browser may send nothing. After that the node deletes what has arrived.
	uploadStall = 20 * time.Second
	// uploadBuffer is all that the dashboard keeps of a file at a time.
	uploadBuffer = 64 << 10
	// maxFormText limits the text of all fields of a form together.
	maxFormText = 2 * task.MaxJobFileBytes
)

// IsTransfer reports whether a request sends or asks for a file, which may take any time.
func IsTransfer(r *http.Request) bool {
	isDownload := r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, "/download")
	isUpload := r.Method == http.MethodPost && r.URL.Path == "/new"
	return isDownload || isUpload
}

// submit passes the form for a new job on to the API. With check=all it only checks the job. With check=values large files are
// empty stand-ins: submit.js asks this before it submits.
func submit(v *visit) {
	v.loadFrame("New job")
	v.needOperator()
	if v.err != nil { // before reading a form that may be large
		return
	}
	check, query := v.query.Get("check"), url.Values{}
	if check != "" {
		query.Set("dry_run", "1")
	}
	posted, reply, refusal := v.relayForm(query)
	if v.err != nil {
		return
	}
	if refusal == nil && check == "" && reply.Note == "" {
		http.Redirect(v.w, v.r, submittedLink(reply), http.StatusSeeOther)
		return
	}
	f := v.loadForm(posted.values) // the person keeps what was typed
	if refusal != nil {
		f.blame(task.Explain(refusal), check == "values" && !errors.Is(refusal, task.ErrConflict)) // no stand-in causes a conflict
	}
	if f.Problem == nil && check != "" {
		f.checkSaveAs(posted)
	}
	switch {
	case f.Problem != nil:
	case check == "values":
		f.Passed = "The values are valid. Large files are checked when you submit."
	case check != "":
		f.Passed = strings.TrimSpace("This job is valid. " + reply.Note)
	default:
		f.Submitted = reply
	}
	v.Data = f
	if v.err == nil {
		v.render(http.StatusOK, "new")
	}
}

// submittedLink returns the page of what was submitted.
func submittedLink(reply *apitype.SubmitReply) string {
	if reply.ID == "" {
		return "/schedules#" + url.PathEscape(reply.Schedule)
	}
	return "/jobs/" + string(reply.ID)
}

// relayForm posts the browser's form to the API while it arrives. It returns what the form had, and the API's reply or error. If the form
// itself breaks off, it records that in v.err; the API then gets no end of the form, and keeps nothing.
func (v *visit) relayForm(query url.Values) (in *formReader, reply *apitype.SubmitReply, refusal error) {
	kind, params, _ := mime.ParseMediaType(v.r.Header.Get("Content-Type"))
	if kind != "multipart/form-data" {
		v.err = task.NewProblem(task.ErrInvalid, "This form is from another version of lanjobs.", "Copy what you have typed, and load the page again.")
		return nil, nil, nil
	}
	control := http.NewResponseController(v.w) // the server's limits are meant for pages; not every writer has them
	_, _ = control.SetReadDeadline(time.Time{}), control.SetWriteDeadline(time.Time{})
	parts := multipart.NewReader(bufio.NewReaderSize(watchedBody{v}, uploadBuffer), params["boundary"])
	in = &formReader{parts: parts, values: url.Values{}, hasEncodedNames: v.query.Get("names") == "encoded"}
	file, err := in.nextFile(nil)
	job, form := apitype.SubmitJob.Where(query), apitype.SubmitForm.Where(query)
	job.ID, form.ID = task.RequestID(in.id), task.RequestID(in.id)
	switch {
	case err == io.EOF && len(in.values) == 1 && in.values.Has(fieldJob): // nodes of every version take a job file alone
		reply, refusal = v.api.Call(v.r.Context(), job.With(apitype.Typed{Type: "application/yaml", Text: []byte(in.values.Get(fieldJob))}))
		err = nil
	case err == nil || err == io.EOF:
		refusal, err = in.relay(file, func(body *apitype.Raw) (err error) {
			reply, err = v.api.Call(v.r.Context(), form.With(body))
			return err
		})
	}
	if _, explained := errors.AsType[*task.Problem](err); err != nil && !explained {
		err = task.NewProblem(task.ErrInvalid, fmt.Sprintf("The form arrived incomplete (%v). Nothing was submitted.", err), "Try again.")
	}
	v.err = err
	return in, reply, refusal
}

// watchedBody reads the body of a request, and fails if nothing arrives for uploadStall. Time spent waiting for the API does not count.
type watchedBody struct{ v *visit }

func (b watchedBody) Read(p []byte) (int, error) {
	ctx, cancel := transport.WithTimeout(b.v.r.Context(), b.v.clock, uploadStall)
	defer cancel()
	defer transport.StopReading(ctx, b.v.w)()
	n, err := b.v.r.Body.Read(p)
	if err != nil && errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
		err = fmt.Errorf("nothing came for %s", uploadStall)
	}
	return n, err
}

// formReader reads a multipart form, and keeps its text fields.
type formReader struct {
	parts  *multipart.Reader
	values url.Values
	id     string // the request id, which is the first field
	size   int64  // of the text fields so far
	input  string // the name of the last file for the parameter recipe.Input

	// hasEncodedNames means that submit.js has percent-encoded the names of the files. A browser sends both " and %22 as %22.
	hasEncodedNames bool
}

var errLongForm = task.NewProblem(task.ErrTooLarge, "This form has too much text for the page.", "Submit the job with: "+paste.Command("lanjobs submit FILE"))

// nextFile reads up to the next file, or returns io.EOF. It calls onText, unless that is nil, for each text field on the way.
func (f *formReader) nextFile(onText func(name, value string)) (*multipart.Part, error) {
	for {
		part, err := f.parts.NextPart()
		if err != nil {
			return nil, err
		}
		_, params, _ := mime.ParseMediaType(part.Header.Get("Content-Disposition"))
		if name, isFile := params["filename"]; name != "" {
			return part, nil
		} else if isFile { // no file was chosen
			continue
		}
		text, err := io.ReadAll(io.LimitReader(part, maxFormText-f.size+1))
		name, value := part.FormName(), strings.ReplaceAll(string(text), "\r\n", "\n")
		f.size += int64(len(name) + len(text) + 1)
		switch {
		case err != nil:
			return nil, err
		case f.size > maxFormText:
			return nil, errLongForm
		case name == fieldRequest:
			f.id = value
			continue
		}
		f.values.Add(name, value)
		if onText != nil {
			onText(name, value)
		}
	}
}

// relay lets post send the form: the text fields so far, file unless it is nil, and the rest. If the API refuses early, relay still reads
// the form to its end, because browsers show no answer before that.
func (f *formReader) relay(file *multipart.Part, post func(*apitype.Raw) error) (refusal, err error) {
	from, to := io.Pipe()
	buffer := bufio.NewWriterSize(to, uploadBuffer)
	out, copied := multipart.NewWriter(lenientWriter{buffer}), make(chan error, 1)
	go func() {
		err := f.copyTo(out, file)
		if err == nil {
			_ = buffer.Flush()
		}
		to.CloseWithError(err)
		copied <- err
	}()
	refusal = post(&apitype.Raw{Body: from, Type: out.FormDataContentType()})
	from.Close()
	return refusal, <-copied
}

// copyTo writes the form to out, whose writes must not fail.
func (f *formReader) copyTo(out *multipart.Writer, file *multipart.Part) error {
	writeText := func(name, value string) { _ = out.WriteField(name, value) }
	for name, values := range f.values {
		for _, value := range values {
			writeText(name, value)
		}
	}
	chunk := make([]byte, uploadBuffer)
	for file != nil {
		disposition, err := f.dispositionOf(file)
		if err != nil {
			return err
		}
		content, _ := out.CreatePart(textproto.MIMEHeader{"Content-Disposition": {disposition}})
		if _, err := io.CopyBuffer(content, file, chunk); err != nil {
			return err
		}
		if file, err = f.nextFile(writeText); err != nil && err != io.EOF { // a form that is cut off gives a wrapped io.EOF
			return err
		}
	}
	return out.Close()
}

// dispositionOf returns the header of a file for the API. Package form explains the parameters optional and exact.
func (f *formReader) dispositionOf(file *multipart.Part) (_ string, err error) {
	_, browsers, _ := mime.ParseMediaType(file.Header.Get("Content-Disposition"))
	params := map[string]string{"name": file.FormName(), "filename": browsers["filename"], "optional": "1"}
	if f.hasEncodedNames {
		params["exact"] = "1"
		params["filename"], err = url.PathUnescape(params["filename"])
	}
	if file.FormName() == task.ParamField+recipe.Input {
		f.input = params["filename"]
	}
	return mime.FormatMediaType("form-data", params), err
}

// lenientWriter drops what its writer no longer takes.
type lenientWriter struct{ to io.Writer }

func (w lenientWriter) Write(p []byte) (int, error) {
	_, _ = w.to.Write(p)
	return len(p), nil
}
