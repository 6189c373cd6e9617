package typed

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/task"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
)

// file is the job file of a typed command.
type file struct {
	Name            string                   `json:"name"`
	Command         []string                 `json:"command"`
	Stdin           string                   `json:"stdin,omitempty"`
	Env             map[string]string        `json:"env,omitempty"`
	Setup           string                   `json:"setup,omitempty"`
	SetupFiles      []string                 `json:"setup_files,omitempty"`
	Image           string                   `json:"image,omitempty"`
	Workdir         string                   `json:"workdir"`
	MissingWorkdir  task.MissingWorkdir      `json:"missing_workdir,omitempty"`
	Broadcast       bool                     `json:"broadcast,omitempty"`
	Shards          shards                   `json:"shards,omitzero"`
	Files           []string                 `json:"files,omitempty"`
	Results         []string                 `json:"results,omitempty"`
	OptionalResults []string                 `json:"optional_results,omitempty"`
	Reports         []string                 `json:"reports,omitempty"`
	Parallelism     int                      `json:"parallelism,omitempty"`
	Placement       placement                `json:"placement,omitzero"`
	Resources       resources                `json:"resources,omitzero"`
	Lease           lease                    `json:"lease,omitzero"`
	Retry           retry                    `json:"retry"`
	ExitCodes       map[int]task.ExitMeaning `json:"exit_codes,omitempty"`
	OnStop          task.OnStop              `json:"on_stop,omitempty"`

	folderRule   folderRule
	warnings     []string // about the placeholders of the line
	namesHeading bool     // one of them names a column by its heading
}

// warn prints the warnings, also with --quiet: a task that gets the wrong cell may still succeed.
func (f *file) warn(c *command.Call, l *list) {
	for _, warning := range f.warnings {
		c.Report.Warn("lanjobs: %s: %s", l.name, warning)
	}
}

type shards struct {
	Count  int      `json:"count,omitempty"`
	Files  []string `json:"files,omitempty"`
	Lines  string   `json:"lines,omitempty"`
	CSV    string   `json:"csv,omitempty"`
	Header *bool    `json:"header,omitempty"`
	Colsep string   `json:"colsep,omitempty"`
	Size   int      `json:"size,omitempty"`
}

type placement struct {
	Require         []string `json:"require,omitempty"`
	Programs        []string `json:"programs,omitempty"`
	SameFiles       []string `json:"same_files,omitempty"`
	PreferSameFiles []string `json:"prefer_same_files,omitempty"`
}

type resources struct {
	GPU       string `json:"gpu,omitempty"`
	GPUMemory string `json:"gpu_memory,omitempty"`
}

type lease struct {
	TTL string `json:"ttl"`
}

type retry struct {
	Attempts int `json:"attempts"`
}

// newFile returns the job file of a line, and notes about what was chosen for the person. It is pure.
func newFile(req *request.Request, l *list, s *surroundings) (*file, []string, error) {
	program := filepath.Base(req.Command[0])
	f := &file{
		Name:        cmp.Or(req.Name, names.Clean(strings.TrimSuffix(program, filepath.Ext(program)))),
		Setup:       req.Needs.Setup,
		SetupFiles:  req.Needs.SetupFiles,
		Image:       req.Needs.Image,
		Workdir:     req.Workdir(),
		Broadcast:   req.List.Repeat == request.EachMachine,
		Shards:      shardsOf(req, l),
		Files:       req.Files.Patterns,
		Parallelism: min(req.Jobs, task.MaxShards),
		Placement:   placement{Require: req.Requirements()},
		Resources:   resources{GPU: req.Needs.GPU, GPUMemory: req.Needs.GPUMemory},
		// A failed command is not retried: the person sees the failure and can run it again. Losing a machine uses no attempt.
		Retry: retry{Attempts: 1},
	}
	hasOneShard := req.List.Repeat == request.Once && !req.Sets("shards", "shards.range", "shards.items", "shards.files")
	if req.List.Repeat == request.NTimes || hasOneShard {
		f.Parallelism = min(f.Parallelism, max(req.List.Count, 1))
	}
	if req.List.Repeat.HasBlocks() {
		f.Stdin, f.Shards.Lines = "item", request.Stdin
	}
	notes, err := f.fill(req, l)
	if err != nil {
		return nil, nil, err
	}
	if err := f.checkAbsoluteResults(l); err != nil {
		return nil, nil, err
	}
	f.place(req, l, s)
	if req.List.Repeat.HasList() && l.patterns == nil { // the name of a file stays one word without quotes
		f.Command = shell.QuoteItems(f.Command)
	}
	if req.StandsIn() {
		f.standIn(req)
	}
	return f, notes, nil
}

// maxPatterns is how many patterns of --each a job file lists. More come from a shell, and are treated like a list from a pipe.
const maxPatterns = 100

func shardsOf(req *request.Request, l *list) shards {
	s := shards{Count: req.List.Count, Size: req.List.Size, Colsep: req.List.Table.Separator}
	tooManyPatterns := len(l.patterns) > maxPatterns && len(l.Items) > 0
	switch {
	case req.List.Repeat == request.EachLine:
		s.Lines = req.List.Sources[0]
	case req.List.Repeat == request.EachRow:
		s.CSV = req.List.Sources[0]
	case req.List.Repeat == request.EachFile && (l.patterns == nil || tooManyPatterns):
		s.Files = []string{request.Stdin}
	case req.List.Repeat == request.EachFile:
		s.Files = l.patterns
	}
	if req.List.Table.NoHeader {
		s.Header = new(false)
	}
	return s
}

// fill sets the command, the results and the reports, with variables for their placeholders.
func (f *file) fill(req *request.Request, l *list) (notes []string, err error) {
	filler := &filler{list: l}
	f.Command = req.Command
	if req.List.Repeat.HasList() {
		if f.Command, err = filler.command(req.Command, req.List.Size > 0); err != nil {
			return nil, fmt.Errorf("%s: %w", l.name, err)
		}
		filler.noteHeadingsIn(req.Files.Patterns)
		notes = filler.notes()
	}
	all, err := fillPatterns(req, filler, "--results", slices.Concat(req.Results.Required, req.Results.Optional))
	if err != nil {
		return nil, err
	}
	f.Results, f.OptionalResults = all[:len(req.Results.Required)], all[len(req.Results.Required):]
	f.Reports, err = fillPatterns(req, filler, "--reports", req.Results.Reports)
	f.warnings = filler.warnings
	f.namesHeading = filler.namesHeading
	return notes, err
}

// fillPatterns returns the patterns of a flag with variables for their placeholders.
func fillPatterns(req *request.Request, filler *filler, flag string, patterns []string) ([]string, error) {
	filled, err := filler.replace(patterns)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	hasItems := req.List.Repeat.HasList() || req.Sets("shards", "shards.items", "shards.files")
	for i, typed := range patterns {
		if !hasItems && typed != filled[i] && usesItem(filled[i]) {
			return nil, fmt.Errorf("%s %s has a placeholder, but there is no list. Add --each, --lines or --csv", flag, names.Quote(typed))
		}
	}
	return filled, nil
}

func usesItem(text string) bool { return slices.ContainsFunc(task.VarsIn(text), task.IsItemVar) }

// json returns the job file as one line of JSON.
func (f *file) json() ([]byte, error) {
	text, err := json.Marshal(f)
	return notInYAML().ReplaceAllFunc(text, func(char []byte) []byte { return fmt.Appendf(nil, `\u%04x`, bytes.Runes(char)[0]) }), err
}

// notInYAML matches the characters that JSON leaves as they are, and that a YAML reader refuses or takes for a line break.
var notInYAML = lazy.Regexp(`[\x7f-\x9f\x{feff}\x{fffe}\x{ffff}]`)

// yaml returns the job file as a person would write it.
func (f *file) yaml() ([]byte, error) {
	var root yaml.Node
	text, err := f.json()
	if err == nil {
		err = yaml.Unmarshal(text, &root)
	}
	if err != nil {
		return nil, err
	}
	tidy(&root)
	var out bytes.Buffer
	e := yaml.NewEncoder(&out)
	e.SetIndent(2)
	if err := e.Encode(&root); err != nil {
		return nil, err
	}
	err = e.Close()
	return out.Bytes(), err
}

var needsNoQuotes = lazy.Regexp(`^-{0,2}[\w./][\w./=-]*$`)

// tidy removes JSON's braces, and the quotes that no text needs. The encoder quotes a text again that looks like a number.
func tidy(n *yaml.Node) {
	switch {
	case n.Kind == yaml.MappingNode, n.Kind == yaml.ScalarNode && needsNoQuotes().MatchString(n.Value):
		n.Style = 0
	case n.Kind == yaml.ScalarNode && strings.Contains(n.Value, `"`) && !strings.ContainsFunc(n.Value, func(r rune) bool { return r < ' ' || r > '~' }):
		n.Style = yaml.SingleQuotedStyle
	}
	for _, child := range n.Content {
		tidy(child)
	}
}
