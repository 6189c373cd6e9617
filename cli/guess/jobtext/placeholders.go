package jobtext

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
)

var (
	// placeholder matches braces with a name and a part of it. It leaves out those that follow what JSON, code and a shell have before their own.
	placeholder = lazy.Regexp(`(?:^|[^$%@\\{(\[,:=\s]|[^,:=)\s]\s+|^\s+|\w=)(\{(\w*)(\.|/|/\.|//|#|\+)?\})`)
	// ownBraces matches the programs that have such placeholders themselves.
	ownBraces = lazy.Regexp(`\s-(exec|execdir|ok|okdir)\s|\b(xargs|parallel|fd|fdfind|fzf|jq|awk|lanjobs run)\s|\.format\(`)
	// likeJSON matches an empty object that is posted, or written into a file.
	likeJSON   = lazy.Regexp(`(\s-d|--data\S*|--json)[ =]['"]?\{\}|['"]\{\}['"]\s*>.*\.json`)
	loneBraces = lazy.Regexp(`[\s='"]\{\}([\s'"]|$)`)
)

// placeholderNotes warns about a placeholder of lanjobs run in a job file with a list. There it stays as it is.
func placeholderNotes(spec *task.Spec, st *task.StageSpec) []string {
	if len(st.Items) == 0 && st.ShardsFrom == "" {
		return nil
	}
	script := strings.ReplaceAll(st.Run, "\\\n", " ")
	if st.Shell == "python3" || strings.HasPrefix(shell.WrittenFor(st), "python") {
		script = ""
	}
	keys := []struct{ name, text string }{{"command", strings.Join(st.Command, " ")}, {"run", script},
		{"results", strings.Join(st.Results, "\n")}, {"reports", strings.Join(st.Reports, "\n")}, {"checkpoint_files", strings.Join(st.CheckpointFiles, "\n")}}
	for _, key := range keys {
		for line := range strings.Lines(key.text) {
			if at := ownBraces().FindStringIndex(line); at != nil {
				line = line[:at[0]]
			}
			if written, variable := firstPlaceholder(spec, st, line); written != "" && !strings.HasPrefix(strings.TrimSpace(line), "#") {
				return []string{fmt.Sprintf("%s in %s stays as it is: only a command after %s has placeholders. In a job file write ${%s}",
					written, key.name, paste.Command("lanjobs run --"), variable)}
			}
		}
	}
	return nil
}

// firstPlaceholder returns the first placeholder in a line and the variable that stands for it, or "".
func firstPlaceholder(spec *task.Spec, st *task.StageSpec, line string) (written, variable string) {
	namesItem := func(text string) bool { return strings.Contains(text, "LANJOBS_ITEM") }
	for _, m := range placeholder().FindAllStringSubmatch(line, -1) {
		column, variable := strings.ToLower(m[2]), jobfile.OfPlaceholder[m[3]]
		switch part := strings.TrimPrefix(variable, task.ColumnPrefix); {
		case m[1] == "{}" && likeJSON().MatchString(line):
		case m[1] == "{}" && loneBraces().MatchString(line) && slices.ContainsFunc(jobfile.TextsOf(spec, st), namesItem): // its author knows the variable
		case column == "":
			return m[1], variable
		case !slices.Contains(st.Columns, column):
		case m[3] == "":
			return m[1], task.ColumnVar(column)
		case part != variable:
			return m[1], task.PartVar(column, task.Part(part))
		}
	}
	return "", ""
}
