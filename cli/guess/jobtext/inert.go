package jobtext

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// inertNotes warns about parts of a stage that look as if they did something, but do not.
func inertNotes(folder fs.FS, spec *task.Spec, st *task.StageSpec) []string {
	out := slices.Concat(unexpandedNotes(st), skippedOutputNotes(spec, st))
	isOperator := func(word string) bool {
		return slices.Contains([]string{">", ">>", "<", "|", "&&", "||", "2>&1"}, word)
	}
	if i := slices.IndexFunc(st.Command, isOperator); i >= 0 {
		out = append(out, fmt.Sprintf("command has no shell, so %s is an argument like the others. For a shell, use the key run", st.Command[i]))
	}
	if folder != nil {
		out = append(out, SentResultNotes(folder, spec, st)...)
	}
	return out
}

// bareVariable matches a $NAME without braces in a word such as $HOME/x, --to=$HOME or bin:$PATH.
var bareVariable = lazy.Regexp(`^(?:\S*[=:/])?\$([A-Z_][A-Z0-9_]*)\S*$`)

// maxVariableNotes bounds the notes about the variables of one stage. The others appear when these are fixed.
const maxVariableNotes = 5

// unexpandedNotes warns about variables that stay as they are written. A backup to $HOME/backups would go into a folder named $HOME.
func unexpandedNotes(st *task.StageSpec) (out []string) {
	if !slices.ContainsFunc(st.Env, func(kv task.KV) bool { return strings.Contains(kv.Value, "$") }) && len(st.Command) == 0 {
		return nil
	}
	place, required := map[string]int{}, map[string]bool{} // place counts the variables of env from 1
	for i, kv := range st.Env {
		place[kv.Name] = i + 1
	}
	for _, r := range st.Require {
		required[r.Label] = true
	}
	bare := func(text, where string) {
		if m := bareVariable().FindStringSubmatch(text); m != nil && (place[m[1]] > 0 || len(jobfile.MachineVars("${"+m[1]+"}")) == 0) {
			out = append(out, fmt.Sprintf("$%s in %s stays as it is. For its value write ${%[1]s}", m[1], where))
		}
	}
	for _, word := range st.Command {
		bare(word, "command")
	}
	for i, kv := range st.Env {
		if len(out) >= maxVariableNotes || !strings.Contains(kv.Value, "$") || jobfile.LooksSecret(kv.Name) { // a note must not show a part of a secret
			continue
		}
		bare(kv.Value, kv.Name)
		for _, name := range jobfile.MachineVars(kv.Value) {
			switch {
			case place[name] > 0 && place[name] <= i, len(st.EnvFiles) > 0:
			case place[name] > i+1:
				out = append(out, fmt.Sprintf("%s uses ${%s}, which env sets only after it. Write %[2]s first", kv.Name, name))
			case !required[task.VarLabel+name]:
				out = append(out, fmt.Sprintf("${%s} in %s stays as it is on a machine without that environment variable. To leave such machines out: placement: {require: [%s%[1]s]}",
					name, kv.Name, task.VarLabel))
			}
		}
	}
	return out[:min(len(out), maxVariableNotes)]
}

// skippedOutputNotes warns if a stage takes its shards from the outputs of a stage that skips shards.
func skippedOutputNotes(spec *task.Spec, st *task.StageSpec) []string {
	from, _, isOutput := strings.Cut(st.ShardsFrom, ".")
	if !isOutput || !slices.ContainsFunc(spec.Stages, func(s task.StageSpec) bool { return s.Name == from && s.ShardKey != "" }) {
		return nil
	}
	return []string{fmt.Sprintf("%s gets no tasks from those that shard_key skips in %s, except for what an earlier job has left unfinished. To get all their outputs, register them again in a stage between: %s",
		st.Name, from, paste.Command("lanjobs task input %s", st.ShardsFrom))}
}

// SentResultNotes warns if a pattern of a stage's results matches files that are sent to it. An old result that is sent along would hide
// that the task has not written a new one. fsys is the folder from which the files are sent.
func SentResultNotes(fsys fs.FS, spec *task.Spec, st *task.StageSpec) (out []string) {
	visited := 0
	for _, written := range st.Results {
		sent, pattern := slices.Concat(spec.Files, st.Files, st.ItemFiles), strings.TrimPrefix(written, "./")
		if hasVars(pattern) {
			// A pattern without a folder of its own may name the item itself, for a task that changes it.
			if before, _, _ := strings.Cut(pattern, "${"); !strings.Contains(before, "/") {
				continue
			}
			pattern, _ = task.ExpandVars(pattern, jobfile.MaxPath, func(string) (string, bool) { return "*", true })
			sent = sent[:len(sent)-len(st.ItemFiles)]
		}
		if len(sent) == 0 {
			continue
		}
		find := glob.FindWhole
		if glob.HasWildcard(written) || slices.Contains(st.OptionalResults, written) {
			find = glob.Find
		}
		matches, _ := find(fsys, strings.TrimSuffix(pattern, "/"), &visited) // an incomplete list is good enough for a note
		found := slices.Sorted(slices.Values(matches.Files))
		sent = slices.DeleteFunc(sent, func(f task.File) bool { _, isFound := slices.BinarySearch(found, f.Name); return !isFound })
		sent = slices.DeleteFunc(sent, func(f task.File) bool { return jobfile.MatchesReports(st, f.Name) }) // those count only if the task writes them
		if len(sent) > 0 {
			out = append(out, fmt.Sprintf("the results %s also match the input %s, which counts as a result if no task writes it", names.Quote(written), task.ShowFiles(sent)))
		}
	}
	return out
}
