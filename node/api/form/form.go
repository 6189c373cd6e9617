package form

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"mime"
	"mime/multipart"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// The fields of a form. Those that begin with task.ParamField have values.
const (
	FieldJob    = "job"    // the job file
	FieldRecipe = "recipe" // instead of FieldJob: the name of a recipe
	FieldFrom   = "from"   // instead of FieldJob: an earlier job, whose file runs again
	FieldFile   = "file"   // one file; its filename is its path
	FieldTar    = "tar"    // a tar archive of files, perhaps compressed with gzip

	// FieldWithoutKey, with the value 1, drops the job's idempotency key, so that a job which has one runs a second time.
	FieldWithoutKey = "without_key"
)

// The dashboard sets these parameters in the Content-Disposition of a file. Earlier releases ignore them, while they would refuse a field.
const (
	exactParam    = "exact"    // with the value 1, the filename has no formEscapes
	optionalParam = "optional" // with the value 1, the file is left out if the job does not name it
)

var example = "With curl: " + paste.Command("-F job=@job.yaml -F file=@score.py")

// Stage stores the content of one file for the time being.
type Stage func(context.Context, io.Reader) (transport.StagedFile, error)

// Form is a job file with the files that were posted beside it.
type Form struct {
	// From names the earlier job that the caller must pass to Follow; "" if there is none.
	From string
	// WithoutKey is true if the form has FieldWithoutKey.
	WithoutKey bool

	source  string // the field that has said which job file is meant
	job     []byte
	earlier *task.Spec
	files   folder // the folder of the job file
	given   folder // the files that were posted as values
	stage   Stage

	values  map[string]string
	posted  map[string][]string // the names in given, by parameter
	cleared []string            // the parameters whose field is empty, which asks for the default
}

func newForm(stage Stage) *Form {
	f := &Form{files: newFolder(), given: newFolder(), stage: stage, values: map[string]string{}, posted: map[string][]string{}}
	f.given.size = f.files.size // the limits count both
	return f
}

// Read reads a form to its end. If it succeeds, the caller must call Close.
func Read(ctx context.Context, contentType string, body io.Reader, stage Stage) (*Form, error) {
	_, params, _ := mime.ParseMediaType(contentType)
	if params["boundary"] == "" {
		return nil, invalid("the Content-Type of the form has no boundary.", "Leave this header to the program that builds the form. "+example)
	}
	f := newForm(stage)
	if err := f.readParts(ctx, multipart.NewReader(body, params["boundary"])); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// Close deletes the files that were not stored.
func (f *Form) Close() {
	for _, d := range []folder{f.files, f.given} {
		for _, e := range d.entries {
			if e.staged != nil {
				e.staged.Close()
			}
		}
	}
}

func invalid(detail, hint string) error { return task.NewProblem(task.ErrInvalid, detail, hint) }

// explain returns the error for a failure to read or store a part of the form.
func explain(what string, err error) error {
	_, disk := errors.AsType[*fs.PathError](err)
	switch _, explained := errors.AsType[*task.Problem](err); {
	case err == nil || explained || errors.Is(err, context.Canceled):
		return err
	case disk || errors.Is(err, task.ErrTooLarge):
		return fmt.Errorf("%s cannot be stored: %w", what, err)
	}
	return invalid(fmt.Sprintf("%s cannot be read (%v); nothing was submitted.", what, err), "")
}

func (f *Form) readParts(ctx context.Context, parts *multipart.Reader) error {
	for {
		part, err := parts.NextPart()
		switch {
		case err == io.EOF: // a form that is cut off gives a wrapped io.EOF
			return f.checkJob()
		case err != nil:
			return explain("the form", err)
		}
		switch field := part.FormName(); field {
		case FieldJob, FieldRecipe, FieldFrom:
			err = f.readJob(field, part)
		case FieldWithoutKey:
			err = f.readWithoutKey(part)
		case FieldFile:
			err = f.readFile(ctx, f.files, part)
		case FieldTar:
			err = explain("the archive", f.readArchive(ctx, part))
		default:
			name, isValue := strings.CutPrefix(field, task.ParamField)
			if !isValue {
				return invalid(fmt.Sprintf("the form has the field %s; only job, recipe, from, file, tar and param.NAME are known.", names.Quote(field)), example)
			}
			err = f.readValue(ctx, name, part)
		}
		if err != nil {
			return err
		}
	}
}

// formEscapes undoes how curl, browsers and Python write three characters in a filename.
var formEscapes = strings.NewReplacer("%22", `"`, "%0A", "\n", "%0D", "\r")

// filenameIn returns the name of a file, from the parameters of its Content-Disposition.
func filenameIn(disposition map[string]string) string {
	if disposition[exactParam] == "1" {
		return disposition["filename"]
	}
	return formEscapes.Replace(disposition["filename"])
}

// readFile reads a field with a file. A form has no modes, so a file is executable if it begins like a script.
func (f *Form) readFile(ctx context.Context, into folder, part *multipart.Part) error {
	_, params, _ := mime.ParseMediaType(part.Header.Get("Content-Disposition")) // Part.FileName drops the folders
	if params["filename"] == "" {
		return invalid(`a field "file" of the form has no filename.`, "Put @ before the name. "+example)
	}
	name := filenameIn(params)
	content := bufio.NewReader(part)
	mode := fs.FileMode(0o644)
	start, err := content.Peek(2)
	if err != nil && err != io.EOF {
		return explain(task.ShowFile(name), err)
	}
	if string(start) == "#!" {
		mode = 0o755
	}
	return f.add(ctx, into, &entry{path: name, mode: mode, mustBeUsed: params[optionalParam] != "1"}, content)
}

// add stages the content of a file.
func (f *Form) add(ctx context.Context, into folder, e *entry, content io.Reader) (err error) {
	if err := into.add(e); err != nil {
		return err
	}
	e.staged, err = f.stage(ctx, content)
	return explain(task.ShowFile(e.path), err)
}

// readArchive reads the field "tar".
func (f *Form) readArchive(ctx context.Context, part io.Reader) error {
	buffered := bufio.NewReader(part)
	start, err := buffered.Peek(2)
	if err != nil {
		return err
	}
	content := io.Reader(buffered)
	if string(start) == "\x1f\x8b" {
		if content, err = gzip.NewReader(buffered); err != nil {
			return err
		}
	}
	for archive, first := tar.NewReader(content), true; ; first = false {
		h, err := archive.Next()
		switch {
		case err == io.EOF:
			return checkEnd(content)
		case first && (errors.Is(err, tar.ErrHeader) || errors.Is(err, io.ErrUnexpectedEOF)):
			return invalid(`the field "tar" is not a tar archive, plain or with gzip.`, paste.Command("tar -chf files.tar FOLDER")+", and then with curl: "+paste.Command("-F tar=@files.tar"))
		case err != nil:
			return err
		}
		if err := f.readMember(ctx, h, archive); err != nil {
			return err
		}
	}
}

// checkEnd reads what follows the end of an archive, which makes gzip verify its checksum. Only padding may follow.
func checkEnd(rest io.Reader) error {
	const maxPadding = 1 << 20
	padding, err := io.ReadAll(io.LimitReader(rest, maxPadding+1))
	if len(padding) > maxPadding || strings.Trim(string(padding), "\x00") != "" {
		return invalid("the archive has more data after its end.", `Send each archive in a field "tar" of its own.`)
	}
	return err
}

func (f *Form) readMember(ctx context.Context, h *tar.Header, content io.Reader) error {
	e := &entry{path: h.Name, mode: fs.FileMode(h.Mode).Perm()}
	switch h.Typeflag {
	case tar.TypeDir, tar.TypeXGlobalHeader:
		return nil
	case tar.TypeReg, tar.TypeGNUSparse:
		return f.add(ctx, f.files, e, content)
	case tar.TypeLink: // tar stores a file once, even if it has several names
		if first := f.files.entries[cleanName(h.Linkname)]; first != nil && first.staged != nil {
			file, err := first.open()
			if err != nil {
				return err
			}
			defer file.Close()
			return f.add(ctx, f.files, e, file)
		}
	}
	return invalid(task.ShowFile(h.Name)+" in the archive is a link or a special file.", "To pack the files that links lead to: "+paste.Command("tar -chf files.tar FOLDER"))
}
