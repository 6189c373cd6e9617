package web

import (
	"cmp"
	"errors"
	"net/url"
	"path"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// The fields of the form for a new job. All but fieldRequest are those of POST /v1/jobs.
const (
	fieldRequest = "request"
	fieldJob     = "job"
	fieldRecipe  = "recipe"
	fieldFrom    = "from"

	fieldWithoutKey = "without_key"
)

const firstJob = `name: hello
run: |
  echo "Hello from $LANJOBS_NODE"
`

// jobForm is the page "New job". Its job file is a recipe, that of an earlier job, or a text in the editor.
type jobForm struct {
	Recipe      string
	From        *apitype.JobView
	Editable    bool // the earlier job has a job file that a person has written
	HasKey      bool // the earlier job or its file has an idempotency key, with which nothing would start
	Text        string
	Description string
	Fields      []*formField
	Resend      string // names the files of the job whose file is edited, which the new job does not get

	convertsVideo bool
	keptVideo     string // the one video of the earlier job
	hasFiles      bool   // the earlier job got files

	Recipes []apitype.RecipeView // offered above the editor
	Earlier []apitype.JobView    // the same

	Problem   *task.Problem        // with the errors that belong to no field
	Passed    string               // says what a check has found
	Submitted *apitype.SubmitReply // set if the job was submitted, and the API has something to say about it
}

// Editor reports whether the person writes the job file.
func (f *jobForm) Editor() bool { return f.Recipe == "" && f.From == nil }

// TakesFiles reports whether the form has fields for the files that the job file names. An earlier job needs them if its own are gone.
func (f *jobForm) TakesFiles() bool {
	isAboutFiles := func(d task.Diagnostic) bool { return d.Path == "files" || strings.Contains(d.Path, "shards") }
	lacksFiles := f.From != nil && f.Problem != nil && slices.ContainsFunc(f.Problem.Diagnostics, isAboutFiles)
	return f.Editor() || lacksFiles
}

// Shape changes when the form gets other fields. As long as it does not, submit.js keeps the chosen files.
func (f *jobForm) Shape() string {
	return strings.Join(task.Map(f.Fields, func(p *formField) string {
		return strings.Join(append([]string{p.Name, string(p.Type)}, p.Choices...), ":")
	}), " ")
}

// formField is the field of one parameter.
type formField struct {
	task.ParamDef
	Value   string // "" stands for the default
	Kept    string // the name of the file or folder that an earlier job had
	Dropped bool   // the person wants the default instead of Kept
	Errors  []string

	Label    string // replaces the name
	Folded   bool
	OrFolder bool // a second field takes a folder instead of the file
}

// IsUpload reports whether the field takes a file or folder.
func (p *formField) IsUpload() bool { return p.Type.Sent() }

// HasLines reports whether the value needs a field with several lines. Other fields would drop its line breaks.
func (p *formField) HasLines() bool { return strings.Contains(p.Value, "\n") }

// Options returns the values between which the field chooses, except the default. It returns nil for a field into which people type.
func (p *formField) Options() []string {
	options := p.Choices
	if len(options) == 0 && p.Type == task.ParamBoolean {
		options = []string{"true", "false"}
	}
	return slices.DeleteFunc(slices.Clone(options), func(o string) bool { return o == p.Default && o != p.Value })
}

// Explained returns the text beside the field's name.
func (p *formField) Explained() string {
	saysNothing := p.Default == "" && p.Help == ""
	if !p.Required && (saysNothing || p.IsUpload()) {
		return wording.JoinFacts(p.Help, p.takes(), "optional")
	}
	return wording.JoinFacts(p.Help, p.takes())
}

// takes says which values the field takes, unless it lists them.
func (p *formField) takes() string {
	kind := map[task.ParamType]string{task.ParamNumber: "a number", task.ParamInteger: "a whole number", task.ParamDuration: "a duration, such as 90s or 5m",
		task.ParamRange: "a number, or a range such as 1-250", task.ParamFile: "choose or drop a file", task.ParamFolder: "choose or drop a folder"}[p.Type]
	switch {
	case len(p.Choices) > 0:
		return ""
	case p.Min != "" && p.Max != "":
		return kind + " from " + p.Min + " to " + p.Max
	case p.Min != "":
		return kind + ", at least " + p.Min
	case p.Max != "":
		return kind + ", at most " + p.Max
	}
	return kind
}

// needOperator records an error unless the user may submit jobs.
func (v *visit) needOperator() {
	if v.err == nil && !v.Operator() {
		v.err = task.NewProblem(task.ErrNotAllowed, "You are a viewer, so you cannot submit jobs.", "An admin can give a browser more rights: "+paste.Command("lanjobs ui --phone --role operator"))
	}
}

// newJob loads the form for a recipe or an earlier job, or the editor.
func newJob(v *visit) any {
	v.needOperator()
	values := v.params(fieldRecipe, fieldFrom)
	if job := v.query.Get("edit"); job != "" {
		return v.editJob(job)
	}
	if len(values) == 0 {
		values.Set(fieldJob, firstJob)
	}
	f := v.loadForm(values)
	switch {
	case f.Editor():
		f.loadOffers(v)
	case f.hasFiles && v.err == nil:
		f.checkKeptFiles(v)
	}
	return f
}

// editJob returns the editor with the job file and the values of an earlier job.
func (v *visit) editJob(job string) *jobForm {
	spec := v.get(apitype.GetJobSpec.At(job).Set("no_items", "1"))
	values := url.Values{fieldJob: {jobFile(v, job)}}
	for _, p := range spec.Params {
		if p.Given && !p.Type.Sent() {
			values.Set(task.ParamField+p.Name, p.Value)
		}
	}
	f := v.loadForm(values)
	f.Resend = wording.FirstFew(sentNames(&spec), 20, ", ")
	return f
}

// sentNames returns the files and folders that were sent with a job, without the files inside these folders.
func sentNames(spec *task.Spec) []string {
	list := origin.ListIn(origin.Of(spec).File())
	sent := append(task.Map(spec.AllFiles(), func(f task.File) string { return f.Name }), list.Lines, list.CSV)
	for _, p := range spec.Params {
		if p.Type.Sent() { // a list is read, and is not among the files
			sent = append(sent, p.Value)
		}
	}
	sent = slices.DeleteFunc(sent, func(name string) bool { return name == "" || strings.Contains(name, task.ParamPrefix) })
	for i, name := range sent {
		sent[i], _, _ = strings.Cut(task.WithoutParamsDir(path.Clean(name)), "/")
	}
	slices.Sort(sent)
	return slices.Compact(sent)
}

// checkKeptFiles checks the form of an earlier job as it opens, so that it promises no files that are gone.
func (f *jobForm) checkKeptFiles(v *visit) {
	values := url.Values{fieldFrom: {string(f.From.ID)}}
	if f.HasKey {
		values.Set(fieldWithoutKey, "1")
	}
	for _, p := range f.Fields {
		if !p.IsUpload() {
			values.Set(task.ParamField+p.Name, p.Value)
		}
	}
	refusal, _ := (&formReader{values: values}).relay(nil, func(body *apitype.Raw) error { // a form without files cannot break off
		_, err := v.api.Call(v.r.Context(), apitype.SubmitForm.Set("dry_run", "1").With(body))
		return err
	})
	if p, explained := errors.AsType[*task.Problem](refusal); explained && len(p.Diagnostics) > 0 {
		f.blame(p, false)
		f.Problem.Detail = "This job cannot run again as it is."
	}
}

// loadForm returns the form that has some values in its fields.
func (v *visit) loadForm(values url.Values) *jobForm {
	f := &jobForm{Recipe: values.Get(fieldRecipe), Text: values.Get(fieldJob)}
	isVideo := f.Recipe == recipe.VideoName
	f.convertsVideo = isVideo || f.Recipe == "film"
	var view apitype.RecipeView
	switch from := values.Get(fieldFrom); {
	case f.Recipe != "":
		view = v.get(apitype.GetRecipe.At(f.Recipe))
		v.Title = "New job: " + view.Name
	case from != "":
		f.From = new(v.get(apitype.GetJob.At(from)))
		spec := v.get(apitype.GetJobSpec.At(f.From.ID).Set("no_items", "1"))
		written := origin.Of(&spec)
		isVideo = recipe.TakesFolder([]byte(written.File()))
		_, f.convertsVideo = recipe.LookOfJob(&spec)
		if !recipe.IsLibrary(&spec) {
			input, _ := task.Lookup(task.ParamVars(spec.Params))(task.ParamVar(recipe.Input))
			f.keptVideo = path.Base(input)
		}
		f.hasFiles = len(sentNames(&spec)) > 0
		f.Editable = written.File() != "" && !written.IsTyped()
		f.HasKey = f.From.Key != "" || strings.Contains(written.File(), "idempotency_key")
		v.Title = "New job like " + f.From.Name
		if len(f.From.Params) > 0 {
			view = v.get(apitype.GetJobParams.At(f.From.ID))
		}
	default:
		view.Params = jobfile.ParamDefs([]byte(f.Text))
		isVideo = recipe.TakesFolder([]byte(f.Text))
		f.convertsVideo = isVideo
	}
	f.Description = view.Description
	for _, def := range view.Params {
		p := &formField{ParamDef: def}
		if i := slices.IndexFunc(view.Values, func(old task.Param) bool { return old.Name == def.Name && old.Given }); i >= 0 {
			p.Value = view.Values[i].Shown()
		}
		typed, isTyped := values[task.ParamField+def.Name]
		switch {
		case p.IsUpload() && p.Value != "":
			p.Kept = p.Value
			p.Value = ""
			p.Dropped = isTyped
		case isTyped:
			p.Value = typed[0]
		}
		f.Fields = append(f.Fields, p)
	}
	if isVideo {
		f.useVideoWords()
	}
	return f
}

// The page offers the newest job of up to maxOffers names. It looks for them in up to offerPages pages of the list of jobs.
const (
	maxOffers  = 12
	offerPages = 5
)

// loadOffers gets the recipes, and earlier jobs with parameters.
func (f *jobForm) loadOffers(v *visit) {
	if v.err != nil {
		return
	}
	f.Recipes = v.get(apitype.ListRecipes).Items
	query := url.Values{"limit": {"200"}}
	for range offerPages {
		jobs := v.listJobs(query)
		for _, j := range jobs.Items {
			if len(j.Params) > 0 && len(f.Earlier) < maxOffers && !slices.ContainsFunc(f.Earlier, func(e apitype.JobView) bool { return e.Name == j.Name }) {
				f.Earlier = append(f.Earlier, j)
			}
		}
		query.Set("after", jobs.Next)
		if jobs.Next == "" {
			return
		}
	}
}

// blame puts each error of a refused job at its field, and keeps the others in f.Problem. With valuesOnly, empty files have stood in for
// the real ones, so it leaves out errors of files, and of the lists that are read from them.
func (f *jobForm) blame(refusal *task.Problem, valuesOnly bool) {
	p, atFields := *refusal, false
	p.Diagnostics = nil
	for _, d := range refusal.Diagnostics {
		i := slices.IndexFunc(f.Fields, func(field *formField) bool { return task.ParamField+field.Name == d.Path })
		aboutContent := strings.Contains(d.Path, "shards")
		if i >= 0 {
			aboutContent = f.Fields[i].IsUpload()
		}
		switch {
		case valuesOnly && aboutContent:
		case i >= 0:
			if f.Fields[i].OrFolder && strings.HasPrefix(d.Suggestion, "add ") { // that advice is for a command line
				d = task.Diagnostic{Message: "Choose a video or a folder."}
			}
			f.Fields[i].Errors = append(f.Fields[i].Errors, wording.JoinFacts(d.Message, d.Suggestion))
			atFields = true
		default:
			p.Diagnostics = append(p.Diagnostics, d)
		}
	}
	if len(refusal.Diagnostics) > 0 {
		p.Detail, p.Hint = "Nothing was submitted.", ""
	}
	if atFields {
		p.Hint = "Correct the marked fields."
	}
	if len(refusal.Diagnostics) == 0 || len(p.Diagnostics) > 0 || atFields {
		f.Problem = &p
	}
}

// givenValues returns the values that a job got, as NAME=VALUE.
func givenValues(j apitype.JobView) (out []string) {
	for _, p := range j.Params {
		if p.Given {
			out = append(out, p.Name+"="+cmp.Or(p.Shown(), `""`))
		}
	}
	return out
}
