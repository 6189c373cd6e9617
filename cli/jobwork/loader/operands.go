package loader

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// File is a job file or a recipe that a command line names.
type File struct {
	Name     string
	Text     []byte
	Dir      string // where its relative paths start
	IsRecipe bool
	Params   []task.ParamDef
	Err      error // why it cannot be read
	// Adjust, if set, changes how the file is loaded.
	Adjust func(*jobfile.Options)
}

// ReadFile reads a job file. If there is no file of that name, it looks for a recipe.
func ReadFile(ctx context.Context, in *command.Input, name string) File {
	f := File{Name: name, Dir: in.Dir}
	f.Text, f.Err = in.Read(ctx, name, task.MaxJobFileBytes+1)
	if text, is := recipe.Text(name); is && (errors.Is(f.Err, fs.ErrNotExist) || errors.Is(f.Err, command.ErrDirectory)) {
		f.Text = text
		f.Err = nil
		f.IsRecipe = true
	} else if name != "-" {
		f.Dir = filepath.Dir(in.Path(name))
	}
	if f.Err == nil {
		f.Params = jobfile.ParamDefs(f.Text)
	}
	return f
}

// Operands are the job files of a command line, and the values for their parameters.
type Operands struct {
	words  []string // as typed
	Files  []File
	values map[string]string
}

// params returns the parameters of all files.
func (o *Operands) params() (all []task.ParamDef) {
	for _, f := range o.Files {
		all = append(all, slices.DeleteFunc(slices.Clone(f.Params), func(p task.ParamDef) bool { return jobfile.Declares(all, p.Name) })...)
	}
	return all
}

// ReadOperands reads the operands of run, or with several those of submit. Until a file has parameters, each operand is a job file.
func (l *Loader) ReadOperands(ctx context.Context, words []string, several bool) (*Operands, error) {
	c := l.Call
	o := &Operands{words: words, values: map[string]string{}}
	var bare []string
	for i, word := range words {
		name, _, isPair := CutValue(word)
		_, missing := os.Stat(c.Input.Path(word))
		var err error
		switch params := o.params(); {
		case isPair && jobfile.Declares(params, name):
			err = AddValue(c, o.values, word)
		case i > 0 && isPair && missing != nil && o.Files[0].Err == nil && !(several && LooksLikeJobFile(word)):
			err = AddValue(c, o.values, word) // a later file may take it
		case i == 0, several && (len(params) == 0 || LooksLikeJobFile(word)):
			o.Files = append(o.Files, ReadFile(ctx, c.Input, word))
		default:
			bare = append(bare, word)
		}
		if err != nil {
			return nil, err
		}
	}
	for _, p := range o.params() {
		if _, given := o.values[p.Name]; p.Required && !given && len(bare) > 0 {
			o.values[p.Name], bare = bare[0], bare[1:]
		}
	}
	for i, word := range bare {
		f := File{}
		if several {
			f = ReadFile(ctx, c.Input, word)
		}
		if !slices.ContainsFunc(jobfile.Outlines(f.Text), func(j jobfile.Outline) bool { return j.Name != "" }) {
			return nil, cmp.Or(l.retypeExtra(o, bare[i:]), l.unexpected(ctx, o, word))
		}
		o.Files = append(o.Files, f)
	}
	return o, l.checkVideoWords(o)
}

// CutValue divides an operand of the form NAME=VALUE. It is generous with the name, so that a mistyped one gets a suggestion.
func CutValue(word string) (name, value string, is bool) {
	name, value, is = strings.Cut(word, "=")
	return name, value, is && names.ValidVariable(strings.ReplaceAll(name, "-", "_"))
}

// AddValue adds an operand of the form NAME=VALUE to values.
func AddValue(c *command.Call, values map[string]string, word string) error {
	name, value, _ := CutValue(word)
	if earlier, twice := values[name]; twice && earlier != value {
		return c.Usage("%s is given twice, as %s and %s. Keep one.", name, names.Quote(earlier), names.Quote(value))
	}
	values[name] = value
	return nil
}

// FileAndValues reads operands of the form NAME=VALUE, and at most one other: a job file. An operand that names a file is that file.
func FileAndValues(c *command.Call, words []string) (file string, values map[string]string, err error) {
	values = map[string]string{}
	for _, word := range words {
		_, _, isPair := CutValue(word)
		_, missing := os.Stat(c.Input.Path(word))
		switch {
		case isPair && missing != nil:
			err = AddValue(c, values, word)
		case file != "":
			err = c.Usage("unexpected operand %q. Usage: %s", word, command.UsageLine(c.Command, c.Path))
		default:
			file = word
		}
		if err != nil {
			return "", nil, err
		}
	}
	return file, values, nil
}

// LooksLikeJobFile goes by the name alone.
func LooksLikeJobFile(word string) bool {
	return word == "-" || slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(word)))
}

// unexpected returns the error for an operand that no parameter takes.
func (l *Loader) unexpected(ctx context.Context, o *Operands, word string) error {
	c := l.Call
	f := o.Files[len(o.Files)-1]
	if f.Err == nil && LooksLikeJobFile(f.Name) { // an error in the file may hide its parameters
		options := l.Options(ctx, f.Dir)
		options.Set = nil
		_, diags := jobfile.LoadAll(f.Name, f.Text, options)
		if len(diags) > 0 && !slices.ContainsFunc(diags, jobfile.IsAboutValue) && bytes.Contains(f.Text, []byte("params")) {
			return BadJobFile(jobfile.Render(f.Name, diags))
		}
	}
	if near := command.Nearest(recipe.Names(), f.Name); near != "" && f.Err != nil {
		return c.Usage("there is no job file or recipe %q. Did you mean %s? %s", f.Name, near, report.Typing(report.MeantLine, c.AsCommand(o.words)))
	}
	if len(o.params()) == 0 {
		return c.Usage("unexpected operand %q. %s", word, report.Typing(report.MeantLine, c.AsCommand(o.words)))
	}
	return c.Usage("unexpected operand %q: each required parameter has its value, and the others are written as NAME=VALUE. %s",
		word, report.Typing(report.ListParams, paste.Command("%s %s --help", paste.Raw(c.Path), f.Name)))
}

// ValuesFor returns the values that a file takes. The first file also gets those that none takes, and reports them.
func (o *Operands) ValuesFor(i int) map[string]string {
	values, all := map[string]string{}, o.params()
	for name, value := range o.values {
		if jobfile.Declares(o.Files[i].Params, name) || i == 0 && !jobfile.Declares(all, name) {
			values[name] = value
		}
	}
	return values
}
