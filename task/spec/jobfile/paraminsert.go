package jobfile

import (
	"cmp"
	"slices"
	"strings"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
)

// paramUse matches the variable of a parameter in braces, and its escaped form with two dollar signs.
var paramUse = lazy.Regexp(`\$?\$\{` + task.ParamPrefix + `\w*\}`)

// replaceParams replaces each ${LANJOBS_PARAM_…} in a text. It does not look at what it has inserted.
func replaceParams(text string, with func(variable string) string) string {
	if !strings.Contains(text, task.ParamPrefix) {
		return text
	}
	return paramUse().ReplaceAllStringFunc(text, func(use string) string {
		if strings.HasPrefix(use, "$$") {
			return use
		}
		return with(use[len("${") : len(use)-len("}")])
	})
}

// knownVariables records an error for each variable of a parameter in a scalar that is not among the known ones, and reports whether there is
// none.
func knownVariables(diags *diagnostics, n *yaml.Node, path string, known []string, otherwise string) bool {
	all := true
	replaceParams(n.Value, func(variable string) string {
		if !slices.Contains(known, variable) {
			all = false
			diags.addAt(n, path, "${"+variable+"} has no value here", cmp.Or(otherwise, names.DidYouMean(known, variable)))
		}
		return ""
	})
	return all
}

// escapeOf returns what keeps a value from being read as a wildcard or a variable in a key. field is a path such as shards.files.
func escapeOf(field string) func(string) string {
	switch field {
	case "files", "setup_files", "shards.files":
		return escapePattern
	case "results", "optional_results", "reports", "checkpoint_files":
		return func(value string) string { return strings.ReplaceAll(escapePattern(value), "$", "[$]") }
	case "workdir", "env_files", "placement.paths", "shard_key", "idempotency_key":
		return func(value string) string { return strings.ReplaceAll(value, "${", "$${") }
	}
	return func(value string) string { return value }
}

func escapePattern(value string) string { return listEscaper.Replace(glob.Escape(value)) }

var listEscaper = strings.NewReplacer("{", `\{`, "}", `\}`, ",", `\,`)

// unescapePattern undoes escapePattern.
func unescapePattern(pattern string) string { return glob.Unescape(pattern) }

// inserter writes the values of parameters into the tree of a job file.
type inserter struct {
	diags  *diagnostics
	params []task.Param
	known  []string
	value  func(variable string) (string, bool)
	done   map[*yaml.Node]bool // --set shares nodes among stages, and a value must not be searched for variables
	named  []string            // see boundParams
}

// insertValues replaces the variables of parameters in all keys but those that a machine expands itself, where a value stays data.
// It returns the parameters whose files a key sends.
func insertValues(diags *diagnostics, root *yaml.Node, params []task.Param, known []string) (named []string) {
	in := inserter{diags: diags, params: params, known: known, value: task.Lookup(task.ParamVars(params)), done: map[*yaml.Node]bool{}}
	stages, _ := stagesOf(root)
	for _, part := range slices.Compact(append([]*yaml.Node{root}, stages...)) {
		in.fill(part, "")
	}
	return in.named
}

// fill inserts the values into a node, and reports whether the node stays. One that is nothing but an empty value does not.
func (in *inserter) fill(n *yaml.Node, field string) (stays bool) {
	switch {
	case slices.Contains([]string{paramsKey, "stages", "run", "setup"}, field), strings.HasPrefix(field, "x-"):
	case n.Kind == yaml.ScalarNode:
		return in.fillScalar(n, field)
	case n.Kind == yaml.SequenceNode:
		n.Content = slices.DeleteFunc(slices.Clone(n.Content), func(entry *yaml.Node) bool { return !in.fill(entry, field) })
	case n.Kind == yaml.MappingNode:
		var kept []*yaml.Node
		for pair := range slices.Chunk(n.Content, 2) {
			if in.fill(pair[1], join(field, pair[0].Value)) {
				kept = append(kept, pair...)
			}
		}
		n.Content = kept
	}
	return true
}

func (in *inserter) fillScalar(n *yaml.Node, field string) (stays bool) {
	if stays, done := in.done[n]; done {
		return stays
	}
	if !strings.Contains(n.Value, task.ParamPrefix) || !knownVariables(in.diags, n, "", in.known, "") || field == "command" || within(field, "env") {
		return true
	}
	sends := slices.Contains([]string{"files", "setup_files", "shards.files", "shards.lines", "shards.csv"}, field)
	stays = true
	for _, p := range in.params {
		isPath := p.Type.Sent() || p.Type == task.ParamResult
		if !isPath || !strings.HasPrefix(n.Value, "${"+task.ParamVar(p.Name)+"}") {
			continue
		}
		stays = p.Value != "" // ${FOLDER}/* without a folder would be /*
		if sends {
			in.named = append(in.named, p.Name)
		}
	}
	n.Value = replaceParams(n.Value, func(variable string) string {
		value, _ := in.value(variable)
		return escapeOf(field)(value)
	})
	in.done[n] = stays && n.Value != ""
	return in.done[n]
}
