//go:build e2e && linux

package e2e

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"encoding/json"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/rogpeppe/go-internal/txtar"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// linesOfReleases returns the lines from the docs, help and tests of each release. A release's lines may use the files of earlier ones.
func linesOfReleases(t *testing.T, commits []string) (lines []shellLine) {
	files := map[string][]byte{}
	for since, commit := range commits {
		archive, err := txtar.ParseFile(filepath.Join(harness.CompatDir, "lines", commit+".txtar"))
		if err != nil {
			t.Fatalf("%v: each release needs a file with lines from its docs, help and tests", err)
		}
		for _, f := range archive.Files {
			files[f.Name] = f.Data
		}
		folder := fstest.MapFS{}
		for name, data := range files {
			folder[name] = &fstest.MapFile{Data: data, Mode: 0o755}
		}
		for text := range strings.Lines(string(archive.Comment)) {
			if text = strings.TrimSpace(text); text != "" && text[0] != '#' {
				lines = append(lines, shellLine{text: text, files: folder, since: since, succeeds: !strings.HasSuffix(text, "# fails")})
			}
		}
	}
	return lines
}

// generatedLines returns one line for each seed, without repeats. usual is false if the environment has chosen other seeds.
func generatedLines(commits []string) (lines []shellLine, usual bool) {
	const usualSeeds = 240
	first, _ := strconv.Atoi(os.Getenv("LANJOBS_FIRST_SEED"))
	seeds, _ := strconv.Atoi(os.Getenv("LANJOBS_SEEDS"))
	seeds = cmp.Or(seeds, usualSeeds)
	for seed := first; seed < first+seeds; seed++ {
		line := randomLine(seed, slices.Index(commits, "e32bd0c5"))
		if !slices.ContainsFunc(lines, func(other shellLine) bool { return other.text == line.text }) {
			lines = append(lines, line)
		}
	}
	return lines, first == 0 && seeds >= usualSeeds
}

// itemKind is an item that something on the way could misread. A generated line has it in the file ITEM.NAME, in NAME.list or in NAME.csv.
type itemKind struct{ name, item string }

var itemKinds = []itemKind{
	{"plain", "b1"}, {"dots", "a.tar.gz"}, {"space", "b c"}, {"spaces", "two  words"}, {"quote", "it's"}, {"quotes", `say "hi"`}, {"dollar", "A$AP"},
	{"command", "$(echo x)"}, {"semicolon", "a;echo b"}, {"and", "R&D"}, {"star", "*"}, {"brackets", "[1] (2)"}, {"dash", "-n"}, {"backslash", `\d+`},
	{"unicode", "café日本"}, {"braces", "{}{x,y}"}, {"hash", "no #1"}, {"comma", "a,b=c"}, {"percent", "100%"}, {"tilde", "~"}, {"number", "010"},
	{"flags", "--rate 0.5"},
}

// itemCommands are commands with the item as {}. Those that name it as a file have "file" first.
var itemCommands = [][]string{
	// programs
	{"printf", `<%s>\n`, "{}"},
	{"printf", `<%s>\n`, "--in={}", "x{}y{}"},
	{"printf", `<%s>\n`, "{.}", "{/}", "{/.}", "{//}", "{#}"},
	{"printf", `<%s>\n`, "{}", "[0-9]{1}", "a{2,3}", `{"a": 1}`, "%{http_code}"},
	{"printf", `<%s>\n`, "{}", "${LANJOBS_SHARD}", "$${HOME}", "$HOME", "a~/b"},
	{"printf", `<%s>\n`},
	{"file", "cat", "{}"},
	{"file", "cp", "{}", "{.}.bak"},
	{"file", "mv", "{}", "{}.done"},
	{"file", "grep", "-c", "sh", "{}"},
	{"file", "find", ".", "-samefile", "{}"},
	// scripts
	{"sh", "-c", `printf '<%s>\n' {}`},
	{"sh", "-c", `printf '<%s>\n' "{}"`},
	{"sh", "-c", `printf '<%s>\n' '{}'`},
	{"sh", "-c", `printf '<%s>\n' "a {} b" x{}y | cat`},
	{"sh", "-c", `printf '<%s>\n' "$1"`, "sh", "{}"},
	{"sh", "-c", `printf '<%s>\n' "$LANJOBS_ITEM" "${LANJOBS_SHARD}" {#}`},
	{"sh", "-ec", `v="{}"; printf '<%s>\n' "$v" ${#v}`},
	{"sh", "-c", `printf '<%s>\n' "$(printf %s "{}" | wc -c)"`},
	{"sh", "-c", `case "{}" in z*) echo last;; *) echo other;; esac # {}`},
	{"sh", "-c", `f() { printf '<%s>\n' "$1"; }; f "{}"`},
	{"sh", "-c", "cat <<EOF\n<{}>\nEOF"},
	{"sh", "-c", `echo a b | awk '{print $2}'; printf '<%s>\n' "{}"`},
	{"sh", "-c", `test "{}" = z || exit 3`},
	{"bash", "-o", "pipefail", "-c", `a=("{}" b); printf '<%s>\n' "${a[@]}" {1..2}`},
	{"bash", "-c", `f() { printf '<%s>\n' "{}"; }; export -f f; bash -c f`},
	{"sh", "-c", `eval "printf '<%s>\n' {}"`},
	{"file", "sh", "-c", `wc -c < {} > {.}.size`},
	{"file", "sh", "-c", `cat "{}" | tr a-z A-Z > "{}.up"`},
	// interpreters
	{"python3", "-Sc", `print("<{}>")`},
	{"python3", "-S", "-c", `import sys; print(sys.argv[1:])`, "{}"},
	{"perl", "-le", `print '<{}>'`},
	{"perl", "-le", `print for @ARGV`, "--", "{}"},
	{"awk", `BEGIN { print "<{}>" }`},
	{"file", "awk", `{ print NR, $1 }`, "{}"},
	{"file", "sed", "s|^|{}: |", "{}"},
	{"ssh", "nas", "echo", "{}"},
	{"ssh", "-p", "22", "nas", `printf '<%s>\n' '{}'`},
}

// wrappers run the command that follows them.
var wrappers = [][]string{{"env", "A=1"}, {"nice", "-n", "1"}, {"timeout", "100"}, {"flock", "."}, {"stdbuf", "-oL"}, {"lanjobs", "task", "guard", "--need", "1s", "--"}}

// randomLine returns a command for two items: an awkward one, and "z". withLists is the index of the first release that has --lines and --csv.
func randomLine(seed, withLists int) shellLine {
	r := rand.New(rand.NewPCG(uint64(seed), 1))
	words, kind := itemCommands[seed%len(itemCommands)], harness.AnyOf(r, itemKinds...)
	onFiles := words[0] == "file" || r.IntN(3) == 0
	if words[0] == "file" {
		words = words[1:]
	}
	if r.IntN(4) == 0 {
		words = slices.Concat(harness.AnyOf(r, wrappers...), words)
	}
	items, line := []string{kind.item, "z"}, shellLine{files: fstest.MapFS{}}
	list, table, pattern := kind.name+".list", kind.name+".csv", harness.AnyOf(r, "", "", "in/")+"*."+kind.name
	if onFiles {
		for i, item := range items {
			items[i] = strings.Replace(pattern, "*", item, 1)
			line.files[items[i]] = &fstest.MapFile{Data: []byte("short text of " + item + "\n")}
		}
	}
	line.files[list] = &fstest.MapFile{Data: []byte(strings.Join(items, "\n") + "\n")}
	line.files[table] = &fstest.MapFile{Data: wordTable(items)}

	run := func(flags string) string { return "lanjobs run " + flags + " -- " + shellWords(words...) }
	order := harness.AnyOf(r, "", " -k")
	switch form := r.IntN(10); {
	case form < 2:
		line.text = jobFileLine(words, items)
	case form < 7 && onFiles:
		line.text = run("--each " + shellWords(pattern) + harness.AnyOf(r, "", "", " --workdir ''"))
	case form < 5:
		line.text, line.since = run("--lines "+list+order), withLists
	case form < 6:
		line.text, line.since = `tr '\n' '\0' < `+list+" | "+run("--lines - -0"+order), withLists
	case form < 8:
		line.text, line.since = run("--lines -"+order)+" < "+list, withLists
	default:
		words = task.Map(words, strings.NewReplacer("{}", "{word}", "{.}", "{n}", "{/}", "{1}", "{/.}", "{2}", "{//}", "{}").Replace)
		line.text, line.since = run("--csv "+table+order), withLists
	}
	return line
}

// wordTable returns a table with the columns n and word.
func wordTable(items []string) []byte {
	rows := [][]string{{"n", "word"}}
	for i, item := range items {
		rows = append(rows, []string{strconv.Itoa(i), item})
	}
	var text bytes.Buffer
	_ = csv.NewWriter(&text).WriteAll(rows) // a buffer takes everything
	return text.Bytes()
}

// jobFileLine returns a line that writes a job file with the command, and runs it in the current folder.
func jobFileLine(words, items []string) string {
	var job bytes.Buffer
	e := json.NewEncoder(&job)
	e.SetEscapeHTML(false)
	_ = e.Encode(map[string]any{"name": "j", "shards": map[string]any{"items": items}, "retry": map[string]int{"attempts": 1}, "workdir": "${HERE}",
		"command": task.Map(task.Map(words, itemVariables.Replace), strings.NewReplacer("{#}", "${LANJOBS_SHARD}").Replace)}) // only texts and numbers
	return `lanjobs run - --set env.HERE="$PWD" <<< ` + shellWords(strings.TrimSpace(job.String()))
}

var plainWord = regexp.MustCompile(`^([\w./=-]|\{[\w./#]*\})+$`)

// shellWords quotes words for bash, on one line.
func shellWords(words ...string) string {
	return strings.Join(task.Map(words, func(word string) string {
		switch {
		case plainWord.MatchString(word) && !strings.Contains(word, ".."):
			return word
		case strings.ContainsAny(word, "'\n"):
			return "$'" + strings.NewReplacer(`\`, `\\`, "'", `\'`, "\n", `\n`).Replace(word) + "'"
		}
		return "'" + word + "'"
	}), " ")
}
