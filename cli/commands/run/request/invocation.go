package request

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/runline"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
)

// invocation holds the flags and operands of lanjobs run in their typed order and spelling. The name and stored arguments of a schedule
// depend on those, and the fields of a Request do not keep them.
type invocation struct {
	flags    []task.KV
	operands []string          // with "--" and the command
	set      map[string]string // all values of --set, with those from the environment
	env      Environment
}

// parseInvocation builds an invocation from the output of command.Command.Sort: flags as --NAME=VALUE, then "--", then the operands.
func parseInvocation(sorted []string, env Environment) invocation {
	end := slices.Index(sorted, "--")
	inv := invocation{operands: sorted[end+1:], env: env}
	for _, word := range sorted[:end] {
		name, value, _ := strings.Cut(word[len("--"):], "=")
		flag := task.KV{Name: name, Value: value}
		if name == "name" || setKey(flag) == "name" { // it is compared with the names of stored jobs
			flag.Value = names.Normal(value)
		}
		inv.flags = append(inv.flags, flag)
	}
	return inv
}

// hasDoubleDash reports whether the user has typed "--", which introduces a command.
func (inv invocation) hasDoubleDash() bool { return slices.Contains(inv.operands, "--") }

// flagValues groups the values of the flags by name.
func (inv invocation) flagValues() flagValues {
	g := flagValues{}
	for _, f := range inv.flags {
		g[f.Name] = append(g[f.Name], f.Value)
	}
	return g
}

// setKey returns the KEY of --set KEY=VALUE, or "" for another flag.
func setKey(flag task.KV) string {
	if flag.Name != "set" {
		return ""
	}
	key, _, _ := strings.Cut(flag.Value, "=")
	return key
}

// resolvedFlags returns the flags with an explicit value in each --set, so that they mean the same in any environment. A pattern such as
// env.PREFIX* is replaced by the variables that it has matched, which come last.
func (inv invocation) resolvedFlags() (flags []task.KV) {
	matched := maps.Clone(inv.set)
	for _, f := range inv.flags {
		switch key := setKey(f); {
		case key == "":
			flags = append(flags, f)
		case !jobfile.IsPattern(f.Value):
			flags = append(flags, setFlag(key, inv.set[key]))
			delete(matched, key)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(matched)) {
		flags = append(flags, setFlag(key, matched[key]))
	}
	return flags
}

func setFlag(key, value string) task.KV { return task.KV{Name: "set", Value: key + "=" + value} }

// formatArgs turns flags and operands back into arguments for Parse.
func formatArgs(flags []task.KV, operands []string) []string {
	return append(task.Map(flags, func(f task.KV) string { return "--" + f.Name + "=" + f.Value }), operands...)
}

// Args returns arguments from which Parse builds the same request. They contain the values of environment variables, which may be secrets.
func (r *Request) Args() []string {
	return formatArgs(r.invocation.resolvedFlags(), r.invocation.operands)
}

// transientFlags affect only the invocation that creates a schedule, and are not stored.
var transientFlags = []string{"detach", "replace", "dry-run", "header", "data-dir", "cluster", "color", "quiet", "verbose", "yes"}

// persistentFlags returns flags without the transientFlags.
func persistentFlags(flags []task.KV) []task.KV {
	return slices.DeleteFunc(slices.Clone(flags), func(f task.KV) bool { return slices.Contains(transientFlags, f.Name) })
}

// CommandLine returns the command line that a schedule displays. It leaves out values that may be secrets.
func (r *Request) CommandLine() string {
	words := strings.Fields(commandPath)
	for _, f := range persistentFlags(r.invocation.resolvedFlags()) {
		words = append(words, definition().Show(f)...)
	}
	return runline.Join(append(words, r.invocation.operands...))
}

// nameHashBytes is how many bytes of the invocation's hash a generated schedule name has.
const nameHashBytes = 4

// ScheduleName returns the name of the schedule. Without --name, that is the program's name plus a hash of the machine, the folder and the
// invocation.
func (r *Request) ScheduleName(machine string) string {
	if name := cmp.Or(r.Name, r.Set["name"]); name != "" {
		return name
	}
	return r.generatedName(machine, r.invocation.flags)
}

// NameWithoutHere returns the name that an earlier release would have generated for this --sync --here schedule, when it needed no --here,
// so that the new schedule can replace the old one. It returns "" for any other request, and with --name or compared --files.
func (r *Request) NameWithoutHere(machine string) string {
	if !r.Results.Sync || !r.Place.Here || len(r.Files.Compared) > 0 || cmp.Or(r.Name, r.Set["name"]) != "" {
		return ""
	}
	return r.generatedName(machine, slices.DeleteFunc(slices.Clone(r.invocation.flags), func(f task.KV) bool { return f.Name == "here" }))
}

// generatedName returns namePrefix plus a hash of the machine, the folder, the persistent flags and the operands. Typing the same command
// again must give the same name, so that it replaces its schedule.
func (r *Request) generatedName(machine string, flags []task.KV) string {
	sorted := slices.SortedStableFunc(slices.Values(persistentFlags(flags)), func(a, b task.KV) int { return strings.Compare(a.Name, b.Name) })
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q", machine, r.Dir, sorted, r.invocation.operands))
	return r.namePrefix() + hex.EncodeToString(sum[:nameHashBytes])
}

func (r *Request) namePrefix() string { return fmt.Sprintf("%.30s-", names.Clean(r.programName())) }

// programName returns the name of the program or job file, without its folder and extension.
func (r *Request) programName() string {
	program := filepath.Base(slices.Concat(r.Command, r.Operands)[0])
	return strings.TrimSuffix(program, filepath.Ext(program))
}

// IsNameless reports whether ScheduleName generates a name that starts with names.Nameless, because it can use nothing of the program's
// name. The caller then suggests --name.
func (r *Request) IsNameless() bool {
	if cmp.Or(r.Name, r.Set["name"]) != "" {
		return false
	}
	program := strings.ToLower(r.programName())
	return names.Clean(program) == names.Nameless && !strings.Contains(program, names.Nameless)
}

// IsGeneratedName reports whether a schedule's name has the form that ScheduleName generates for this program.
func (r *Request) IsGeneratedName(schedule string) bool {
	digits, found := strings.CutPrefix(schedule, r.namePrefix())
	sum, err := hex.DecodeString(digits)
	return found && err == nil && len(sum) == nameHashBytes
}

// InBraces matches each text in braces that may be a placeholder, of lanjobs or of GNU parallel.
var InBraces = lazy.Regexp(`\{(-?\d+)?=.*?=\}|\{\{[^{}]*\}\}|\{[^{}]*\}`)
