package jobfile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
	"lanjobs/task/spec/validate"
	"lanjobs/task/text/names"
)

// This file reads the key params. paramvalues.go gives the parameters their values, and paraminsert.go writes those into the other keys.

const paramsKey = "params"

// paramKeys are the keys of one parameter.
var paramKeys = []key{
	{name: "type", kind: kindWord, in: inSub, def: "text", words: task.Strings(task.ParamTypes), doc: "a file or folder is sent", like: "type: file",
		meant: map[string]string{"string": "text", "str": "text", "choice": "text", "enum": "text", "int": "integer", "float": "number", "bool": "boolean",
			"time": "duration", "path": "file", "dir": "folder", "directory": "folder", "output": "result"}},
	{name: "default", kind: kindText, in: inSub, doc: `without it the parameter is required; "" = optional; may use earlier parameters`, like: "default: 23", also: []string{"value"}},
	{name: "choices", kind: kindTexts, in: inSub, doc: "the allowed values", like: "choices: [small, large]", also: []string{"options", "enum", "values"}},
	{name: "min", kind: kindText, in: inSub, doc: "the lowest allowed number or duration", like: "min: 0", also: []string{"minimum"}},
	{name: "max", kind: kindText, in: inSub, doc: "the highest allowed number or duration", like: "max: 51", also: []string{"maximum"}},
	{name: "help", kind: kindText, in: inSub, def: `""`, doc: "what the value is for; --help and the dashboard show it", like: "help: the video to encode", also: []string{"description", "doc"}},
	{name: "required", in: inSub, instead: `a parameter without a default is required; for an optional one write default: ""`},
	{name: "optional", in: inSub, instead: `for an optional parameter write default: ""`},
}

// param is a parameter as the job file declares it.
type param struct {
	task.ParamDef
	written string // the default, with the variables of other parameters
}

func (p *param) key(name string) string { return paramsKey + "." + p.Name + "." + name }

// Outline is what a job file says about itself before it has any values.
type Outline struct {
	Name, Description string
	Params            []task.ParamDef
	Scheduled         bool
}

// Outlines returns the outline of each job of a file. It leaves out what has errors: loading the file reports them.
func Outlines(data []byte) (out []Outline) {
	text, diags := decode(data)
	if diags != nil {
		return nil
	}
	for _, d := range documents(text) {
		root := treeOf(d.text)
		if root == nil {
			continue
		}
		reader := newParamReader(newDiagnostics(d.before), &remarks{})
		root = reader.parser.spelledOut(root)
		scalar := func(key string) string { return cmp.Or(valueOf(root, key), &yaml.Node{}).Value }
		out = append(out, Outline{Name: names.Normal(scalar("name")), Description: scalar("description"), Scheduled: valueOf(root, "schedule") != nil,
			Params: task.Map(reader.declared(root), func(p param) task.ParamDef { return p.ParamDef })})
	}
	return out
}

// mayHaveParams reports whether a file is worth parsing for its parameters.
func mayHaveParams(data []byte) bool {
	text, _ := decode(data)
	return strings.Contains(text, paramsKey)
}

// ParamDefs returns the parameters of a job file. One that several of its jobs declare appears once.
func ParamDefs(data []byte) (defs []task.ParamDef) {
	if !mayHaveParams(data) {
		return nil
	}
	for _, o := range Outlines(data) {
		for _, p := range o.Params {
			if !Declares(defs, p.Name) {
				defs = append(defs, p)
			}
		}
	}
	return defs
}

// Declares reports whether one of the parameters has this name.
func Declares(defs []task.ParamDef, name string) bool {
	return slices.ContainsFunc(defs, func(p task.ParamDef) bool { return p.Name == name })
}

// paramReader reads and checks the declarations of parameters.
type paramReader struct {
	diags  *diagnostics
	places keyPlaces
	parser parser
	walker *walker
}

func newParamReader(diags *diagnostics, r *remarks) paramReader {
	return paramReader{diags: diags, places: diags.places, parser: parser{diags}, walker: newWalker(diags, r, true)}
}

// declared returns the parameters of a job, in the order of its file.
func (r paramReader) declared(root *yaml.Node) (params []param) {
	n := valueOf(root, paramsKey)
	if n == nil || empty(n) {
		return nil
	}
	if n.Kind != yaml.MappingNode {
		r.diags.mistyped(n, paramsKey, "params takes a map of names", find(schema, paramsKey))
		return nil
	}
	entries := r.parser.entries(n, paramsKey)
	if len(entries) > task.MaxParams {
		r.diags.addAt(entries[task.MaxParams].key, paramsKey, fmt.Sprintf("the job has more than %d parameters", task.MaxParams), "")
		return nil
	}
	for _, e := range entries {
		if bad := validate.BadParamName(e.name); bad != "" {
			r.diags.addAt(e.key, join(paramsKey, e.name), names.Quote(e.name)+" "+bad, "write words of a-z and 0-9 with one _ between them, and begin with a letter")
			continue
		}
		p := r.declaration(e)
		r.checkDeclaration(&p, params)
		params = append(params, p)
	}
	return params
}

// declaration reads the keys of one parameter.
func (r paramReader) declaration(e entry) param {
	s, field := &scope{values: map[string]any{}}, join(paramsKey, e.name)
	r.places[field] = e.key
	switch {
	case e.value.Kind == yaml.MappingNode:
		r.walker.walk(s, paramKeys, e.value, field)
	case slices.Contains(task.ParamTypes, task.ParamType(e.value.Value)):
		r.diags.addAt(e.value, field, field+" takes a map of keys", fmt.Sprintf("write %s: {type: %s}", e.name, e.value.Value))
	case !empty(e.value):
		r.diags.addAt(e.value, field, field+" takes a map of keys", fmt.Sprintf("write %s: {default: %s}", e.name, cmp.Or(e.value.Value, "VALUE")))
	}
	text := func(key, def string) string { return get(s, field+"."+key, def) }
	p := param{
		Name:     e.name,
		Type:     task.ParamType(text("type", string(task.ParamText))),
		Help:     text("help", ""),
		Choices:  some(get(s, field+".choices", []string(nil))),
		Min:      text("min", ""),
		Max:      text("max", ""),
		Required: r.places[field+".default"] == nil,
		written:  text("default", ""),
	}
	p.Default = replaceParams(p.written, func(variable string) string {
		p.Follows = true
		return "<" + strings.ToLower(strings.Replace(strings.TrimPrefix(variable, task.ParamPrefix), "__", " ", 1)) + ">"
	})
	return p
}

// checkDeclaration checks that the keys of a parameter fit together. earlier has the parameters before it.
func (r paramReader) checkDeclaration(p *param, earlier []param) {
	if r.diags.blamed(join(paramsKey, p.Name)) {
		return
	}
	say := func(key, text string, bad *badValue) {
		if bad != nil {
			r.diags.refuse(p.key(key), fmt.Sprintf("%s %s %s", p.key(key), names.Quote(text), bad.what), bad.advice)
		}
	}
	for key, limit := range map[string]string{"min": p.Min, "max": p.Max} {
		switch {
		case r.places[p.key(key)] == nil:
		case !isOrdered(p.Type):
			r.diags.refuse(p.key(key), key+" has no effect on the type "+string(p.Type), "add type: number, integer or duration")
		default:
			_, bad := parseValue(p.Type, limit)
			say(key, limit, bad)
		}
	}
	if r.places[p.key("choices")] != nil && (len(p.Choices) == 0 || p.Type.Sent()) {
		r.diags.refuse(p.key("choices"), "choices takes at least one value, and no files or folders", "")
	}
	if r.diags.blamed(join(paramsKey, p.Name)) {
		return
	}
	if p.Min != "" && p.Max != "" && sizeOfValue(p.Type, p.Min) > sizeOfValue(p.Type, p.Max) {
		r.diags.refuse(p.key("min"), "min is more than max", "")
		return
	}
	for _, choice := range p.Choices {
		_, bad := checkValue(&p.ParamDef, choice)
		say("choices", choice, bad)
	}
	if p.Follows {
		known := slices.DeleteFunc(variablesOf(earlier), func(variable string) bool { // the path of a file follows from all values
			return slices.ContainsFunc(earlier, func(e param) bool { return e.Type.Sent() && task.ParamVar(e.Name) == variable })
		})
		knownVariables(r.diags, r.places[p.key("default")], p.key("default"), known,
			"a default can use only the parameters above it, and of a file or folder only …__NAME, …__STEM and …__EXT")
	} else if !p.Required {
		_, bad := checkValue(&p.ParamDef, p.written)
		say("default", p.written, bad)
	}
}

// variablesOf returns the names of the variables that some parameters give.
func variablesOf(params []param) []string {
	blank := task.Map(params, func(p param) task.Param { return withValue(&p.ParamDef, "") })
	return task.Map(task.ParamVars(blank), func(kv task.KV) string { return kv.Name })
}
