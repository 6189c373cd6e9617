package task

import (
	"slices"
	"strings"

	"lanjobs/task/text/clip"
)

const (
	// ParamPrefix begins the name of each variable that comes from a parameter.
	ParamPrefix = "LANJOBS_PARAM_"
	// ParamField, followed by the name of a parameter, is the field of a form that has its value, and the path of a Diagnostic about it.
	ParamField = "param."
	// MaxParams and MaxParamValue keep the variables of a task within what operating systems pass to a program.
	MaxParams     = 50
	MaxParamValue = 16 << 10
)

// ParamType says which values a parameter takes.
type ParamType string

// The values of ParamType.
const (
	ParamText     ParamType = "text"
	ParamNumber   ParamType = "number"
	ParamInteger  ParamType = "integer"
	ParamBoolean  ParamType = "boolean"
	ParamDuration ParamType = "duration"
	ParamRange    ParamType = "range"  // whole numbers, such as 1-250
	ParamFile     ParamType = "file"   // a file that is sent with the job
	ParamFolder   ParamType = "folder" // a folder that is sent with the job
	ParamResult   ParamType = "result" // the name of a file or folder that the job makes
)

// ParamTypes lists all types of parameters, the default first.
var ParamTypes = []ParamType{ParamText, ParamNumber, ParamInteger, ParamBoolean, ParamDuration, ParamRange, ParamFile, ParamFolder, ParamResult}

// Sent reports whether a value of this type names files that travel with the job.
func (t ParamType) Sent() bool { return t == ParamFile || t == ParamFolder }

// Placeholder returns the word that stands for a value of this type in help.
func (t ParamType) Placeholder() string {
	switch t {
	case ParamBoolean:
		return "true|false"
	case ParamRange:
		return "FIRST-LAST"
	case ParamResult:
		return "NAME"
	}
	return strings.ToUpper(string(t))
}

// ParamDef is a parameter as a job file declares it.
type ParamDef struct {
	Name     string    `json:"name"`
	Type     ParamType `json:"type"`
	Help     string    `json:"help,omitempty"`
	Required bool      `json:"required,omitempty"`
	Default  string    `json:"default,omitempty"`
	// Follows means that the default follows from other parameters. Default then only describes it, as in "<input stem>.pdf".
	Follows bool     `json:"follows,omitempty"`
	Choices []string `json:"choices,omitempty"`
	Min     string   `json:"min,omitempty"`
	Max     string   `json:"max,omitempty"`
}

// Param is the value that a parameter has in one job.
type Param struct {
	Name  string    `json:"name"`
	Type  ParamType `json:"type"`
	Value string    `json:"value"`           // of a file or folder: its path in the task's folder
	Given bool      `json:"given,omitempty"` // the value is not the job file's default, but was given with the job
	// Parts are what the task gets besides the value, such as the STEM of a file or the SECONDS of a duration.
	Parts []KV `json:"parts,omitempty"`
}

// ParamVar returns the variable that holds the value of a parameter.
func ParamVar(name string) string { return ParamPrefix + strings.ToUpper(name) }

// ParamVars returns the variables that tasks get from some parameters.
func ParamVars(params []Param) (vars []KV) {
	for _, p := range params {
		vars = append(vars, KV{Name: ParamVar(p.Name), Value: p.Value})
		for _, part := range p.Parts {
			vars = append(vars, KV{Name: ParamVar(p.Name) + partMark + part.Name, Value: part.Value})
		}
	}
	return vars
}

// ParamVarsOfSetup returns those of the variables of parameters that the stage's setup script or its env names. The script gets only these,
// so that it does not run again for each value of the others.
func (s *StageSpec) ParamVarsOfSetup(vars []KV) []KV {
	texts := append(Map(s.Env, func(kv KV) string { return kv.Value }), s.Setup)
	named := NamesIn(ParamPrefix, texts...)
	return slices.DeleteFunc(slices.Clone(vars), func(kv KV) bool { return !slices.Contains(named, kv.Name) })
}

// Shown returns the value as a person knows it: a file or folder without the folder that lanjobs puts it into.
func (p Param) Shown() string {
	if p.Type.Sent() {
		return WithoutParamsDir(p.Value)
	}
	return p.Value
}

// ParamsDir is the folder in which a task finds the files and folders of parameters. There they cannot clash with the job's own files, and
// no program takes their names for flags. A further folder, as for another drive, has a number behind this name.
const ParamsDir = "_params"

// InParamsDir reports whether a path is a folder of parameters, or inside one.
func InParamsDir(name string) bool {
	top, _, _ := strings.Cut(name, "/")
	return strings.TrimRight(top, "0123456789") == ParamsDir
}

// WithoutParamsDir returns the name of an input file as a person knows it.
func WithoutParamsDir(name string) string {
	if _, inner, found := strings.Cut(name, "/"); found && InParamsDir(name) {
		return inner
	}
	return name
}

// Has reports whether an input file of the job comes from this parameter.
func (p Param) Has(file string) bool {
	return p.Type.Sent() && (file == p.Value || strings.HasPrefix(file, p.Value+"/"))
}

// ShowParams formats values for people, as in: input=a.mkv title="A b". It shortens long ones, and leaves out optional ones that were not given.
func ShowParams(params []Param) string {
	const longest = 200
	params = slices.DeleteFunc(slices.Clone(params), func(p Param) bool { return p.Value == "" && !p.Given })
	return strings.Join(Map(params, func(p Param) string {
		value := p.Shown()
		if len(value) > longest {
			value = clip.Bytes(value, longest) + clip.Ellipsis
		}
		return p.Name + "=" + ShowFile(value)
	}), " ")
}

// Origin returns where an input file comes from, if that is not the folder of the job file. The path is "" for a file that the job takes over
// from an earlier one.
func (s *Spec) Origin(name string) (from string, found bool) {
	for end := len(name); end > 0; end = strings.LastIndexByte(name[:end], '/') {
		if origin, found := s.Origins[name[:end]]; found {
			return origin + name[end:], true
		}
	}
	return "", false
}
