package jobtext

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
	"lanjobs/task/policy/schedule"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// Notes returns warnings about things that are valid but probably not intended.
func Notes(w jobfile.Writing) []string {
	spec := w.Spec
	var out []string
	if spec.Schedule != nil {
		out = schedule.Notes(spec.Schedule, w.UnnamedZone, w.Now)
	}
	var secrets []string
	for i, s := range w.Stages {
		st := &spec.Stages[i]
		if s.HasLines {
			out = append(out, lineNotes(s.Lines, st.Items)...)
		}
		if s.HasItems {
			if i := slices.IndexFunc(st.Items, func(item string) bool { return strings.ContainsFunc(item, looksBlank) }); i >= 0 {
				out = append(out, fmt.Sprintf("the item %s has %s", names.Quote(st.Items[i]), cmp.Or(names.Hidden(st.Items[i]), "a line break")))
			}
		}
		out = append(out, placeholderNotes(spec, st)...)
		out = append(out, textNotes(st)...)
		out = append(out, imageNotes(st)...)
		out = append(out, gpuNotes(st)...)
		out = append(out, inertNotes(w.Folder, spec, st)...)
		out = append(out, interpreterNotes(s, st)...)
		for _, script := range []jobfile.WrittenScript{s.Run, s.Setup} {
			if text := joinedLines(script); text != "" {
				out = append(out, fmt.Sprintf("YAML joins the lines of %s into one: %s. For a script of several lines write  %[1]s: |  and the script below it", script.Key, names.Quote(text)))
			}
		}
		if st.Setup == "" && strings.Contains(st.Run+strings.Join(st.Command, " ")+st.Workdir, task.SetupDirVar) {
			out = append(out, "$"+task.SetupDirVar+" is not set, because stage "+st.Name+" has no setup")
		}
		run := s.Run.Node
		if line := jobfile.UnguardedPipe(st); line > 0 && run != nil {
			where := fmt.Sprintf("line %d", run.Line+line)
			if s.Run.IsSet {
				where = "--set run"
			} else if run.Style&yaml.LiteralStyle == 0 {
				where = fmt.Sprintf("line %d", run.Line)
			}
			out = append(out, fmt.Sprintf("in sh only the last command of a pipe decides whether it fails (%s). To fail on any of them: shell: bash", where))
		}
		if strings.Contains(st.Run, `\%`) {
			out = append(out, `\% means % in a crontab only: write % in run`)
		}
		for _, kv := range st.Env {
			if jobfile.LooksSecret(kv.Name) && kv.Value != "" && !slices.Contains(secrets, kv.Name) {
				secrets = append(secrets, kv.Name)
			}
		}
	}
	out = append(out, lostComments(w.Variables)...)
	if len(secrets) > 0 {
		out = append(out, "possible secrets are stored with the job, where operators can read them and viewers cannot: "+strings.Join(secrets, ", "))
	}
	return append(out, paramNotes(spec)...)
}

func hasVars(text string) bool { return strings.Contains(text, "${") }

// textNotes warns about the script, the arguments and the variables of a stage.
func textNotes(st *task.StageSpec) (out []string) {
	const quotes = ` looks like a Windows path in double quotes, where \t is a tab and \n a line break. Write it in single quotes`
	for _, text := range slices.Concat([]string{st.Run}, st.Command, st.Items) {
		if brokenDrive(text) {
			out = append(out, names.Quote(text)+quotes)
			break
		}
	}
	for _, kv := range st.Env {
		if brokenDrive(kv.Value) {
			out = append(out, kv.Name+quotes)
		}
		if hasVars(kv.Value) && jobfile.LooksSecret(kv.Name) && len(task.VarsIn(kv.Value)) > 0 {
			out = append(out, "${…} in "+kv.Name+" is replaced if there is such an environment variable. To keep the text, write $${")
		}
	}
	if strings.Contains(st.Run+strings.Join(st.Command, " "), "docker run") && !strings.Contains(st.Run, "trap ") {
		out = append(out, "a container may keep running after its task is cancelled or moved. With the key image it ends with the task: "+paste.Command("lanjobs help tasks")+`, "Containers"`)
	}
	return out
}

// interpreterNotes warns where a script or a command is read in another way than it looks.
func interpreterNotes(s jobfile.StageWriting, st *task.StageSpec) (out []string) {
	if first, ok := shell.Shebang(st.Run); ok && !shell.Chooses(st) && !strings.HasPrefix(st.Shell, first.Name()) && first.Name()+st.Shell != "shbash" {
		out = append(out, fmt.Sprintf("the script's #! line names %s, but shell: %s runs it. To follow the line, write shell: auto", names.Quote(first.Program), st.Shell))
	}
	if !s.HasFiles {
		if item, _ := shell.Preview(st); item != "" {
			out = append(out, fmt.Sprintf(`the shell makes several arguments of the item %s, unless it names a file. For one argument write "${LANJOBS_ITEM}" with its quotes`, names.Quote(item)))
		}
	}
	if len(st.Command) == 1 && isCommandLine(st.Command[0]) {
		out = append(out, "command takes its only entry for the name of a program; "+jobfile.InsteadOfCommand(st.Command[0]))
	}
	for _, word := range st.Command {
		assignsHome := strings.Contains(word, "=~/") && !strings.Contains(word, " ")
		if word == "~" || assignsHome {
			out = append(out, fmt.Sprintf("the ~ in %s stays as it is: command expands only ~/ at the start of a word. For the home folder write ${HOME}", names.Quote(word)))
		}
	}
	return out
}

// isCommandLine reports whether a text is a program with arguments. A path may have spaces of its own.
func isCommandLine(text string) bool {
	program, _, hasArguments := strings.Cut(text, " ")
	return hasArguments && !strings.ContainsAny(program, `/\$`)
}

// brokenDrive reports whether a text is a Windows path whose first backslash YAML has read as an escape, as in "C:\temp".
func brokenDrive(text string) bool {
	return len(text) > 3 && unicode.IsLetter(rune(text[0])) && text[1] == ':' && text[2] < ' '
}

// headings are words that often appear in the header line of a table.
var headings = []string{"address", "customer", "customers", "date", "email", "file", "filename", "files", "host", "hostname", "id", "ids", "invoice", "ip", "item", "items",
	"key", "name", "names", "number", "path", "title", "url", "urls", "user", "username", "users"}

// lineNotes warns about lines of a list (shards.lines) that are probably not items, and about invisible characters in items.
func lineNotes(list string, items []string) []string {
	var out []string
	add := func(format string, args ...any) { out = append(out, list+": "+fmt.Sprintf(format, args...)) }
	first := items[0]
	if i := strings.IndexAny(first, ",;\t"); i >= 0 {
		first = first[:i]
	}
	if len(items) > 1 && slices.Contains(headings, strings.ToLower(strings.Trim(first, `" `))) {
		add("the first line, %s, looks like a heading and gets a task like every other line. If it is one, delete it", names.Quote(items[0]))
	}
	several := func(problem string, is func(item string) bool) {
		i := slices.IndexFunc(items, is)
		if i < 0 {
			return
		}
		n := 0
		for _, item := range items[i:] {
			if is(item) {
				n++
			}
		}
		add("%s %s (lines: %d)", names.Quote(items[i]), problem, n)
	}
	several("begins with #, but is an item and not a comment", func(item string) bool { return strings.HasPrefix(item, "#") })
	several("has spaces at its beginning or end, which are part of the item", func(item string) bool { return strings.Trim(item, " \t") != item })
	for _, item := range items {
		if i := strings.IndexFunc(item, looksBlank); i >= 0 {
			several("has "+names.Hidden(item[i:]), func(item string) bool { return strings.ContainsFunc(item, looksBlank) })
			break
		}
	}
	return out
}

// looksBlank reports whether a character is invisible or looks like a space without being one.
func looksBlank(r rune) bool {
	isOddSpace := r != ' ' && r != '\t' && unicode.IsSpace(r)
	return isOddSpace || r == '\u200b' || r == '\ufeff'
}

// joinedLines returns the text of a value that has several lines in the file, but that YAML joins into one; "" for others. It looks only
// at a value in quotes, because package jobfile refuses one without them.
func joinedLines(script jobfile.WrittenScript) string {
	n := script.Node
	if n == nil || n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) == 0 || strings.Contains(n.Value, "\n") {
		return ""
	}
	line := []rune(script.FirstLine)
	if n.Column < 1 || n.Column > len(line) {
		return ""
	}
	first := strings.Trim(string(line[n.Column-1:]), `"' `)
	if rest, more := strings.CutPrefix(n.Value, first); more && strings.HasPrefix(rest, " ") {
		return n.Value
	}
	return ""
}

// comment matches a YAML comment that was probably meant as part of a value, because no space follows the #, as in "color: #fff".
var comment = lazy.Regexp(`^\s*:(?:\s+[^\s"'#]+)?\s+(#[^\s#]\S*)`)

// lostComments warns about variables that lose a part of their value because YAML reads it as a comment.
func lostComments(variables []jobfile.WrittenVariable) []string {
	var out []string
	for _, kv := range variables {
		if _, rest, ok := strings.Cut(kv.Text, kv.Name); ok {
			if lost := comment().FindStringSubmatch(rest); lost != nil {
				out = append(out, fmt.Sprintf("%s of %s is a comment, not a part of the value (line %d). If it is meant, put the value in quotes: %s: %q", lost[1], kv.Name, kv.Line, kv.Name,
					strings.TrimSpace(kv.Value+" "+lost[1])))
			}
		}
	}
	return out
}
