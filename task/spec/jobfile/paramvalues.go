package jobfile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
	"lanjobs/task/text/names"
)

// boundParams are the parameters of a job with their values.
type boundParams struct {
	values []task.Param
	named  []string // the parameters whose files a key of the job file sends
}

// applyParams gives the parameters of a job their values, and returns its tree with these values in the other keys. The tree is nil after an
// error, because the keys that lack a value would cause more.
func applyParams(diags *diagnostics, root *yaml.Node, reader paramReader, b *binder) (*yaml.Node, boundParams) {
	b.follow(names.Normal(cmp.Or(valueOf(root, "name"), &yaml.Node{}).Value))
	var bound boundParams
	if valueOf(root, paramsKey) == nil {
		return root, bound
	}
	if hasAlias(root) { // a value is written differently into a pattern and into a text
		root = parser{diags}.spelledOut(root)
	}
	before := diags.count()
	params := reader.declared(root)
	if diags.count() == before {
		bound.values = b.bind(params)
	}
	if diags.count() == before {
		bound.named = insertValues(diags, root, bound.values, variablesOf(params))
	}
	if diags.count() > before {
		return nil, boundParams{}
	}
	return root, bound
}

// IsAboutValue reports whether an error is about the value of a parameter, and not about the job file.
func IsAboutValue(d task.Diagnostic) bool {
	return d.Line == 0 && strings.HasPrefix(d.Path, task.ParamField)
}

// unknownValues returns an error for each value whose name no parameter has.
func unknownValues(defs []task.ParamDef, values map[string]string) (diags []task.Diagnostic) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if Declares(defs, name) {
			continue
		}
		advice := names.DidYouMean(task.Map(defs, func(p task.ParamDef) string { return p.Name }), name)
		if len(defs) == 0 {
			advice = "the job file has no key params"
		} else if find(keysIn(inTop), name) != nil {
			advice = "for the key of a job file write --set " + name + "=VALUE"
		}
		diags = append(diags, task.Diagnostic{Path: task.ParamField + name, Message: "there is no parameter " + names.Quote(name), Suggestion: advice})
	}
	return diags
}

// binder gives parameters their values, and adds their files to the job's folder.
type binder struct {
	diags  *diagnostics
	folder *jobFolder
	o      *Options

	earlier *task.Spec   // the stored job that this one follows, or nil
	params  []task.Param // those that have their values so far
}

// follow looks up the stored job that the job of this name follows. A posted job takes over its files.
func (b *binder) follow(name string) {
	if b.o.Earlier != nil {
		b.earlier = b.o.Earlier(name)
	}
	if b.earlier != nil && b.o.Posted {
		b.keepOwnFiles()
	}
}

// bind gives each parameter its value: the one that is given, that of the earlier job, or its default.
func (b *binder) bind(params []param) []task.Param {
	var sent []sentValue
	for i := range params {
		p := &params[i]
		text, given := b.o.Values[p.Name]
		earlier, hasEarlier := b.earlierValue(p)
		switch {
		case given:
		case hasEarlier && p.Type.Sent():
			b.keepFiles(earlier)
			b.params = append(b.params, earlier)
			continue
		case hasEarlier:
			text, given = earlier.Value, true
		case p.Required:
			b.diags.refuseValue(p.Name, p.Name+" is missing"+inParens(p.Help), fmt.Sprintf("add %s=%s", p.Name, p.Type.Placeholder()))
		default:
			text = b.defaultOf(p)
		}
		value := ""
		if given || text != "" {
			value = b.checked(p, text, given)
		}
		if p.Type.Sent() && value != "" {
			found, ok := b.locate(p, value, given)
			value = found.name
			if ok {
				found.index = i
				sent = append(sent, found)
			}
		}
		b.params = append(b.params, withValue(&p.ParamDef, value))
		b.params[i].Given = given
	}
	b.place(sent)
	return b.params
}

func inParens(text string) string {
	if text == "" {
		return ""
	}
	return " (" + text + ")"
}

// earlierValue returns the value that a parameter takes over from Options.Earlier. A default is not taken over, because it may follow from a
// value that has changed; but without the folder of the job file, only the earlier job has a default's files.
func (b *binder) earlierValue(p *param) (task.Param, bool) {
	if b.earlier == nil {
		return task.Param{}, false
	}
	for _, was := range b.earlier.Params {
		sameKind := was.Type == p.Type || !was.Type.Sent() && !p.Type.Sent()
		onlyThere := p.Type.Sent() && !p.Follows && b.o.Posted
		isWorthTaking := was.Given || onlyThere
		if was.Name == p.Name && sameKind && isWorthTaking {
			return was, true
		}
	}
	return task.Param{}, false
}

// defaultOf returns the default of a parameter, with the values of the earlier ones. It returns "" if one of those has an error.
func (b *binder) defaultOf(p *param) string {
	lookup, complete := task.Lookup(task.ParamVars(b.params)), true
	text := replaceParams(p.written, func(variable string) string {
		name, _, _ := strings.Cut(strings.TrimPrefix(variable, task.ParamPrefix), "__")
		complete = complete && !b.diags.blamedExactly(task.ParamField+strings.ToLower(name))
		value, _ := lookup(variable)
		return value
	})
	if !complete {
		b.diags.blame(task.ParamField + p.Name)
		return ""
	}
	return text
}

// checked returns a value in the form in which tasks get it, or "" after an error.
func (b *binder) checked(p *param, text string, given bool) string {
	value, bad := checkValue(&p.ParamDef, text)
	if bad != nil {
		b.diags.refuseValue(p.Name, describeValue(p.Name, text, given)+" "+bad.what, bad.advice)
	}
	return value
}

// describeValue names a value at the start of an error.
func describeValue(name, text string, given bool) string {
	switch {
	case !given:
		return fmt.Sprintf("the default of %s, %s,", name, names.Quote(text))
	case text == "":
		return name
	}
	return name + " " + names.Quote(text)
}
