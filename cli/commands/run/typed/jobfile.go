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

// jobFile is the job file that is generated for a typed command.
type jobFile struct {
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
	warnings     []string // about the command's placeholders
	namesHeading bool     // a placeholder names a column by its heading
}

// printWarnings prints the placeholder warnings, even with --quiet: a task that gets the wrong cell may still succeed.
func (f *jobFile) printWarnings(c *command.Call, l *list) {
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

// newJobFile generates the job file for a request, and returns notes for the user. It prints nothing, and contacts no machine.
func newJobFile(req *request.Request, l *list, env *environment) (*jobFile, []string, error) {
	program := filepath.Base(req.Command[0])
	f := &jobFile{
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
	notes, err := f.translatePlaceholders(req, l)
	if err != nil {
		return nil, nil, err
	}
	if err := f.checkAbsoluteResults(l); err != nil {
		return nil, nil, err
	}
	f.setPlacement(req, l, env)
	if req.List.Repeat.HasList() && l.patterns == nil { // the name of a file stays one word without quotes
		f.Command = shell.QuoteItems(f.Command)
	}
	if req.ActsAsProgram() {
		f.makeLiteral(req)
	}
	return f, notes, nil
}

// maxPatterns limits the --each patterns in a job file. A longer list must have been expanded by a shell, and is treated like a list from
// a pipe.
const maxPatterns = 100

// shardsOf returns the shards key of the job file. A list of files that has no patterns, or more than maxPatterns, is written as "-": the
// loader gets the items through Options.List.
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
	if s.CSV != "" || req.List.Table.NoHeader {
		s.Header = new(!req.List.Table.NoHeader)
	}
	return s
}

// translatePlaceholders sets the command, results and reports, with their placeholders replaced by variables. It also sets f.warnings and
// f.namesHeading. The command is translated only if there is a list.
func (f *jobFile) translatePlaceholders(req *request.Request, l *list) (notes []string, err error) {
	tr := &translator{list: l}
	f.Command = req.Command
	if req.List.Repeat.HasList() {
		if f.Command, err = tr.command(req.Command, req.List.Size > 0); err != nil {
			return nil, fmt.Errorf("%s: %w", l.name, err)
		}
		tr.scanFilePatterns(req.Files.Patterns)
		notes = tr.notes()
	}
	all, err := translatePatterns(req, tr, "--results", slices.Concat(req.Results.Required, req.Results.Optional))
	if err != nil {
		return nil, err
	}
	f.Results, f.OptionalResults = all[:len(req.Results.Required)], all[len(req.Results.Required):]
	f.Reports, err = translatePatterns(req, tr, "--reports", req.Results.Reports)
	f.warnings = tr.warnings
	f.namesHeading = tr.namesHeading
	return notes, err
}

// translatePatterns replaces the placeholders in a flag's patterns with variables. It fails if a pattern refers to an item and there is no
// list.
func translatePatterns(req *request.Request, tr *translator, flag string, patterns []string) ([]string, error) {
	filled, err := tr.replace(patterns)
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

// usesItem reports whether text refers to an item variable, such as ${LANJOBS_ITEM}.
func usesItem(text string) bool { return slices.ContainsFunc(task.VarsIn(text), task.IsItemVar) }

// json returns the job file as one line of JSON, escaped so that it is valid YAML too.
func (f *jobFile) json() ([]byte, error) {
	text, err := json.Marshal(f)
	return notInYAML().ReplaceAllFunc(text, func(char []byte) []byte { return fmt.Appendf(nil, `\u%04x`, bytes.Runes(char)[0]) }), err
}

// notInYAML matches the characters that JSON leaves as they are, and that a YAML reader refuses or takes for a line break.
var notInYAML = lazy.Regexp(`[\x7f-\x9f\x{feff}\x{fffe}\x{ffff}]`)

// yaml returns the job file as block-style YAML, as a person would write it. loadFile loads this text like any other job file.
func (f *jobFile) yaml() ([]byte, error) {
	var root yaml.Node
	text, err := f.json()
	if err == nil {
		err = yaml.Unmarshal(text, &root)
	}
	if err != nil {
		return nil, err
	}
	useBlockStyle(&root)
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

// useBlockStyle restyles parsed JSON as block YAML without needless quotes. The encoder adds the quotes back to a string that looks like a
// number.
func useBlockStyle(n *yaml.Node) {
	switch {
	case n.Kind == yaml.MappingNode, n.Kind == yaml.ScalarNode && needsNoQuotes().MatchString(n.Value):
		n.Style = 0
	case n.Kind == yaml.ScalarNode && strings.Contains(n.Value, `"`) && !strings.ContainsFunc(n.Value, func(r rune) bool { return r < ' ' || r > '~' }):
		n.Style = yaml.SingleQuotedStyle
	}
	for _, child := range n.Content {
		useBlockStyle(child)
	}
}
