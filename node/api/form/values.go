package form

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"mime"
	"mime/multipart"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/adopt"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// This file reads what a request says besides its files: which job file it means, and the values for its parameters.

// IsBody reports whether the body of a request is a apitype.SubmitBody. No job file has its fields.
func IsBody(body []byte) bool {
	var fields map[string]json.RawMessage
	if json.Unmarshal(body, &fields) != nil || fields["name"] != nil {
		return false
	}
	return fields[FieldJob] != nil || fields[FieldRecipe] != nil || fields[FieldFrom] != nil
}

// Of returns the form for a request without files.
func Of(b apitype.SubmitBody) (*Form, error) {
	f := newForm(nil)
	job := string(b.Job)
	if strings.HasPrefix(job, `"`) {
		_ = json.Unmarshal(b.Job, &job) // the body is valid JSON
	}
	for _, field := range [][2]string{{FieldJob, job}, {FieldRecipe, b.Recipe}, {FieldFrom, b.From}} {
		if field[1] == "" {
			continue
		}
		if err := f.readJob(field[0], strings.NewReader(field[1])); err != nil {
			return nil, err
		}
	}
	for name, value := range b.Params {
		f.values[name] = string(value)
	}
	return f, f.checkJob()
}

// readJob reads one of the fields that say which job file is meant.
func (f *Form) readJob(field string, content io.Reader) (err error) {
	switch f.source {
	case "":
	case field:
		return invalid(fmt.Sprintf("the form has the field %q twice.", field), "Send one request for each job.")
	default:
		return invalid(fmt.Sprintf("the fields %q and %q cannot be used together.", f.source, field), "Keep one of them.")
	}
	text, err := io.ReadAll(io.LimitReader(content, task.MaxJobFileBytes+1))
	if len(text) > task.MaxJobFileBytes {
		return task.NewProblem(task.ErrTooLarge, fmt.Sprintf("a job file has at most %d KiB", task.MaxJobFileBytes>>10), "")
	} else if err != nil {
		return explain("the job file", err)
	}
	f.source = field
	switch field {
	case FieldJob:
		f.job = text
	case FieldFrom:
		f.From = names.Normal(string(text))
		if !names.ValidJob(f.From) {
			return invalid(fmt.Sprintf("from: %s is neither the id nor the name of a job.", names.Quote(f.From)), "")
		}
	case FieldRecipe:
		f.job, _ = recipe.Text(string(text))
		if f.job == nil {
			return recipe.NotFound(string(text))
		}
	}
	return nil
}

func (f *Form) readWithoutKey(content io.Reader) error {
	text, err := io.ReadAll(io.LimitReader(content, 2))
	if err != nil {
		return explain("the form", err)
	}
	if string(text) != "1" {
		return invalid(fmt.Sprintf("the field %q takes only the value 1.", FieldWithoutKey), "Leave it out to keep the idempotency key.")
	}
	f.WithoutKey = true
	return nil
}

func (f *Form) checkJob() error {
	if f.source == "" {
		return invalid(`the form has no field "job" with the job file, and neither "recipe" nor "from".`, example)
	}
	return nil
}

// readValue reads the field of a parameter: a text, or one of its files.
func (f *Form) readValue(ctx context.Context, name string, part *multipart.Part) error {
	_, disposition, _ := mime.ParseMediaType(part.Header.Get("Content-Disposition"))
	filename, isFileInput := disposition["filename"]
	var text []byte
	if filename == "" {
		var err error
		text, err = io.ReadAll(io.LimitReader(part, task.MaxParamValue+1)) // the job file refuses one that is too long
		if err != nil || isFileInput && len(text) == 0 {                   // so a browser sends a file input without a file
			return explain("the value of "+names.Quote(name), err)
		}
	}
	_, hasText := f.values[name]
	isTextAfterFile := filename == "" && f.posted[name] != nil
	switch {
	case hasText || slices.Contains(f.cleared, name) || isTextAfterFile:
		return invalid(fmt.Sprintf("the form has the field %s twice.", names.Quote(task.ParamField+name)), "Only the files of a folder may share one.")
	case len(f.values)+len(f.cleared)+len(f.posted) > task.MaxParams:
		return invalid(fmt.Sprintf("the form has values for more than %d parameters.", task.MaxParams), "")
	case filename != "":
		f.posted[name] = append(f.posted[name], cleanName(filenameIn(disposition)))
		return f.readFile(ctx, f.given, part)
	case len(text) == 0:
		f.cleared = append(f.cleared, name)
	default:
		f.values[name] = string(text)
	}
	return nil
}

// allValues returns the values for the job file: the texts, and the names of the files and folders that were posted as values.
func (f *Form) allValues() (values map[string]string, diags []task.Diagnostic) {
	params := jobfile.ParamDefs(f.job)
	values = maps.Clone(f.values)
	for _, name := range f.cleared {
		if !jobfile.Declares(params, name) {
			values[name] = "" // so that it is refused
		}
	}
	for name, files := range f.posted {
		values[name] = files[0]
	}
	for _, p := range params {
		files, field := f.posted[p.Name], task.ParamField+p.Name
		if files == nil {
			continue
		}
		say := func(what, advice string) {
			diags = append(diags, task.Diagnostic{Path: field, Message: p.Name + " " + what, Suggestion: advice})
		}
		if p.Name == recipe.Input && f.isLibrary() {
			p.Type = task.ParamFolder
		}
		top, _, _ := strings.Cut(files[0], "/")
		switch {
		case !p.Type.Sent():
			say("takes no file", "with curl: "+paste.Command("-F %s", field+"=VALUE"))
		case p.Type == task.ParamFile && len(files) > 1:
			say(fmt.Sprintf("takes one file, not %d", len(files)), "")
		case p.Type == task.ParamFile:
		case slices.ContainsFunc(files, func(file string) bool { return !strings.HasPrefix(file, top+"/") }):
			say("takes a folder, so the names of its files must begin with one", "with curl: "+paste.Command("-F %s", field+"=@a.png;filename="+p.Name+"/a.png"))
		default:
			values[p.Name] = top
		}
	}
	return values, diags
}

// Follow gives the form the stored job that its field "from" names. The form then has that job's file.
func (f *Form) Follow(earlier *task.Spec) {
	again := *adopt.Spec(earlier)
	again.Reader = ""
	again.Home.Waits = false
	again.FromRun = false
	again.StartsNoFollowers = false
	again.Labels = slices.DeleteFunc(slices.Clone(again.Labels), func(kv task.KV) bool { return (&task.Spec{Labels: []task.KV{kv}}).HasReader() })
	f.earlier, f.job = &again, []byte(origin.Of(&again).File())
}

// changesNothing reports whether a form asks for the earlier job as it was. That works for any job, also without a job file or its lists.
func (f *Form) changesNothing() bool {
	return f.earlier != nil && len(f.values)+len(f.cleared)+f.files.size.files == 0
}

// followEarlier adds what the earlier job got beside its file to the options of the loader.
func (f *Form) followEarlier(o *jobfile.Options) {
	kept := *f.earlier
	kept.Params = task.Map(kept.Params, func(p task.Param) task.Param {
		if p.Given && slices.Contains(f.cleared, p.Name) {
			p.Name = "" // its files must still count as those of a parameter
		}
		return p
	})
	o.IsStored = true
	o.Earlier, o.Set = func(string) *task.Spec { return &kept }, map[string]string{}
	for _, kv := range origin.Of(f.earlier).Variables() {
		o.Set["env."+kv.Name] = kv.Value
	}
}
