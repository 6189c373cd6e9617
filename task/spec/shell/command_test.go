package shell

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// expand expands a command in which {} is the item.
func expand(item string, file bool, words ...string) (Expanded, error) {
	return commandFor(item, file, words...).Expand()
}

func commandFor(item string, file bool, words ...string) *Command {
	vars := map[string]string{"LANJOBS_ITEM": item, "HOME": "/home/a b", "FLAGS": "-a -b", "ARGS": "-i " + item, "LANJOBS_ALERT_TEXT": item}
	return &Command{Words: task.Map(words, func(w string) string { return strings.ReplaceAll(w, "{}", "${LANJOBS_ITEM}") }),
		Env: []task.KV{{Name: "ARGS", Value: "-i ${LANJOBS_ITEM}"}}, IsFile: func() bool { return file },
		Lookup: func(name string) (string, bool) { v, ok := vars[name]; return v, ok }}
}

var awkward = []string{"plain.gz", "Blue  Sky.gz", "A$AP", "a$(touch ran)", "a`touch ran`", "a;touch ran", "it's", `say "hi"`, `back\slash\`, "*", "~",
	"#1", "R&D (1).txt", "{a,b}", "two\nlines", "'; touch ran; '", "Größe ’ \xff", "${HOME}", "wow!"}

// Each script must print the name between brackets, in each shell.
func TestAFileNameStaysDataInEveryQuoting(t *testing.T) {
	tier.Slow(t)
	scripts := []string{
		`printf '[%s]' {}`,
		`printf '[%s]' "{}"`,
		`printf '[%s]' '{}'`,
		`printf %s \[{}\]`,
		`printf %s "[{}"']'`,
		`: "it's" '"' \' \"; printf '[%s]' {}`,
		"# it's {}\nprintf '[%s]' {} # \"",
		`: a#'b c'; printf '[%s]' {}`,
		`f={}; printf '[%s]' "$f"`,
		`printf %s "$(printf '[%s]' {})"`,
		`printf %s "$( (printf '[%s]' "{}") )"`,
		`printf %s "$(case a in (a) printf '[%s]' '{}';; esac)"`,
		"printf %s \"`printf '[%s]' {}`\"",
		"printf %s \"`printf '[%s]' \\\"{}\\\"`\"",
		"f=`printf '[%s]' '{}'`; printf %s \"$f\"",
		`printf '[%s]' "${none:-{}}"`,
		`printf '[%s]' ${none:-{}}`,
		`: $((1 << (2))); printf '[%s]' '{}'`,
		"cat <<EOF\n[{}]\nEOF",
		"cat <<-EOF >/dev/null\n\tit's\n\tEOF\nprintf '[%s]' {}",
		`for f in {}; do printf '[%s]' "$f"; done`,
		`set -- ${ARGS}; printf '[%s]' "$2"`,
		`printf '[%s]' ${LANJOBS_ALERT_TEXT}`,
	}
	for _, program := range []string{"sh", "bash", "zsh"} {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			systemtest.NeedUnixPrograms(t, program)
			own := scripts
			if !isBash3(program) {
				own = append(slices.Clip(own), `printf %s "$(case a in a) printf '[%s]' '{}';; esac)"`)
			}
			if program != "sh" {
				own = append(slices.Clip(own), `printf %s $'[{}\x5d'`, `a=({}); printf '[%s]' "${a[@]}"`, `cat <<<[{}]`)
			}
			for _, name := range awkward {
				var all, want strings.Builder
				for _, script := range own {
					all.WriteString("echo; echo next\n" + script + "\n")
					want.WriteString("\nnext\n[" + name + "]")
					if strings.HasPrefix(script, "cat <<E") || strings.HasPrefix(script, "cat <<<") {
						want.WriteString("\n")
					}
				}
				out, err := expand(name, true, "env", "-i", "PATH="+os.Getenv("PATH"), program, "-ec", all.String())
				if err != nil {
					t.Fatalf("%q: %v", name, err)
				}
				c := exec.Command(out.Args[0], out.Args[1:]...)
				c.Dir = t.TempDir()
				got, err := c.CombinedOutput()
				if made, _ := os.ReadDir(c.Dir); err != nil || len(made) > 0 || string(got) != want.String() {
					t.Errorf("%q: %v, made %v, printed:%s", name, err, made, got)
				}
			}
		})
	}
}

// These commands are right when the value is inserted as it is.
func TestCommandsThatNeedNoProtectionStayAsTheyAre(t *testing.T) {
	const file, text = true, false
	for _, c := range []struct {
		item  string
		file  bool
		words []string
	}{
		{"in/a-1.gz", file, []string{"sh", "-c", "gunzip -c {} > {}.txt"}},
		{"7", text, []string{"sh", "-c", "echo $(({} + 1))"}},
		{"it's", file, []string{"sh", "-c", `cat "$1"`, "sh", "{}"}},
		{"it's", file, []string{"sh", "tool.sh", "-c", "{}"}},
		{"it's", file, []string{"grep", "sh", "-c", "{}"}},
		{"$(a) b", file, []string{"nice", "zgrep", "sh", "-c", "logs/{}"}},
		{"it's", file, []string{"grep", "ssh", "a.log", "{}"}},
		{"it's", file, []string{"sh", "-c", "cat <<'EOF'\n{}\nEOF"}},
		{"make a && make 'b c'", text, []string{"sh", "-c", "{}"}},
		{"make a && make 'b c'", text, []string{"bash", "-c", "cd /srv && {} > log"}},
		{"make a && make 'b c'", text, []string{"ssh", "nas", "{}"}},
		{"--rate 0.5 --depth=3", text, []string{"sh", "-c", "train {} | tee log"}},
		{"*.jpg", text, []string{"sh", "-c", "ls in/{}"}},
		{"[1, 2]", text, []string{"python3", "-c", "print(sum({}))"}},
		{`R&D "a@b" (1)`, file, []string{"python3", "-c", "open('{}')"}},
		{"it's", file, []string{"python3", "-c", `open("{}")`}},
		{"b c", file, []string{"timeout", "5", "python3", "-c", "# it's\nopen(\"{}\")"}},
		{"it's", file, []string{"python3", "-u", "tool.py", "-c", "title {}"}},
		{"$(a) b", file, []string{"flock", "/tmp/l", "wc", "-c", "{}"}},
		{"$(a) b", file, []string{"nice", "grep", "-c", "awk", "{}"}},
		{"$(a) b", file, []string{"nice", "grep", "-c", "sed", "src/{}"}},
		{"$(a) b", file, []string{"grep", "awk", "my logs (old)/{}"}},
		{"$(a) b", file, []string{"flock", "/tmp/l", "grep", "-e", "a {}"}},
		{`in\a, b`, file, []string{"pwsh", "-Command", "Get-Item '{}'"}},
		{"$(a) b", file, []string{"perl", "-c", "{}"}},
		{"$(a) b", file, []string{"rsync", "-e", "ssh", "a", "{}", "nas:"}},
		{"$(a) b", file, []string{"sh", "-c", `:`, "grep", "python", "{}"}},
		{"make a && make 'b c'", text, []string{"nice", "sh", "-c", "{}"}},
		{"A=1 B=2", text, []string{"sh", "-c", "export {}; for f in {}; do :; done"}},
		{"it's", file, []string{"python3", "-c", "import sys", "{}"}},
		{"it's", file, []string{"python3", "-m", "tool", "-c", "{}"}},
		{"it's", file, []string{"awk", "-v", "f={}", "{print}", "{}"}},
		{"it's", file, []string{"awk", "-f", "a.awk", "{}"}},
		{"it's", file, []string{"perl", "-ne", "print", "{}"}},
		{"in/it's #1", file, []string{"sed", "s|^|{}: |", "{}"}},
		{"R&D", file, []string{"sed", "-i", "-f", "a.sed", "{}"}},
		{"R&D (1)", file, []string{"ssh", "-p", "22", "nas", "gzip '{}'"}},
		{"The $100,000 {Question}", file, []string{"python3", "-c", `print("<{}>")`}},
		{"it's $(a)", file, []string{"python3", "-c", `print("{}", 'x')`}},
		{"$(a) `b`", file, []string{"awk", `BEGIN { print "<{}>" }`}},
		{"A$AP {x,y}", file, []string{"sed", "s|^|{}: |"}},
		{"A$AP@{x}", file, []string{"perl", "-le", "print '<{}>'"}},
		{`A$AP \d+`, file, []string{"ssh", "nas", "cat '{}'"}},
		{"me@nas", text, []string{"ssh", "{}", "uptime"}},
		{"a b", file, []string{"ssh", "-i", "{}", "nas", "uptime"}},
		{"R&D (1)", file, []string{"pwsh", "-Command", "Get-Item '{}'"}},
		{"it's", file, []string{"pwsh", "-File", "a.ps1", "{}"}},
		{"a b", file, []string{"cmd", "/c", "type", "{}"}},
	} {
		out, err := expand(c.item, c.file, c.words...)
		if want := task.Map(c.words, func(w string) string { return strings.ReplaceAll(w, "{}", c.item) }); err != nil || !slices.Equal(out.Args, want) {
			t.Errorf("%q with %q: %q, %v", c.words, c.item, out.Args, err)
		}
	}
}

func TestAnItemThatIsNoFileCannotRunFromAnArgument(t *testing.T) {
	systemtest.NeedUnixPrograms(t, "sh")
	for item, script := range map[string]string{"http://nas/?a=1&b=2": "printf %s {}", "a; echo b": "printf %s {}", "a  b": "f={}; printf %s \"$f\""} {
		out, err := expand(item, false, "sh", "-c", script)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := exec.Command(out.Args[0], out.Args[1:]...).Output(); string(got) != item {
			t.Errorf("%q: %q, %v", item, got, err)
		}
	}
}

func TestAFileThatIsTheWholeScriptIsQuotedBehindAnyProgram(t *testing.T) {
	for _, item := range []string{"/bin/my script.sh", "/bin/$(a)"} {
		for _, script := range []string{"{}", "./{}"} {
			alone, _ := expand(item, true, "sh", "-c", script)
			behind, err := expand(item, true, "nice", "sh", "-c", script)
			if err != nil || !slices.Equal(behind.Args[1:], alone.Args) || strings.HasSuffix(behind.Args[3], item) {
				t.Errorf("%q with %q gives %q behind nice, and %q alone: %v", script, item, behind.Args, alone.Args, err)
			}
		}
	}
}

func TestEvalReadsTheQuotesOfAnItem(t *testing.T) {
	systemtest.NeedUnixPrograms(t, "sh")
	for _, script := range []string{`eval "printf '[%s]' {}"`, `eval printf "'[%s]'" {}`, `eval "printf '[%s]' $LANJOBS_ITEM"`} {
		const item = `-crf 20 -vf "scale=1280: $A"`
		out, err := expand(item, false, "env", "A=-2", "LANJOBS_ITEM="+item, "sh", "-c", script)
		if err != nil {
			t.Fatal(err)
		}
		if got := runIn(t, t.TempDir(), out.Args); got != "[-crf][20][-vf][scale=1280: -2]" {
			t.Errorf("%s: %s, %+v", script, got, out)
		}
	}
}

func TestAValueThatWouldBecomeProgramTextIsRefused(t *testing.T) {
	for _, c := range []struct {
		item, safeForm string
		words          []string
	}{
		{"it's", "sys.argv", []string{"python3", "-c", "open('{}')"}},
		{`a\b`, "sys.argv", []string{"/usr/bin/python3.12", "-u", "-c", `open("{}")`}},
		{"{a}", "sys.argv", []string{"uv", "run", "python", "-c", "open(f'{}')"}},
		{"f(1)", "sys.argv", []string{"python3", "-c", "print({})"}},
		{"it's", "sys.argv", []string{"sh", "-c", `cd a; python3 -c "open('{}')"`}},
		{"it's", "sys.argv", []string{"sh", "-c", "python3 - <<EOF\nopen('{}')\nEOF"}},
		{"a@b", "$ENV", []string{"perl", "-le", `print "{}"`}},
		{"it's", "process.env", []string{"node", "-e", "f('{}')"}},
		{`a"b`, "ENVIRON", []string{"awk", "-F", ",", `{print "{}"}`, "in"}},
		{"it’s", "$env:", []string{"powershell.exe", "-NoProfile", "-c", "Get-Item '{}'"}},
		{"a b", "$env:", []string{"pwsh", "-Command", "Get-Item", "{}"}},
		{"it's", "parameter", []string{"psql", "db", "-c", "select '{}'"}},
		{"a b", "%q", []string{"ssh", "nas", "gzip", "{}"}},
		{"A$AP", "%q", []string{"timeout", "5", "ssh", "-p", "22", "nas", `gzip "{}"`}},
		{"a b", "%q", []string{"sh", "-c", `ssh nas gzip "{}"`}},
		{"a;b", "LANJOBS_ITEM", []string{"sh", "-c", `eval "cat {}"`}},
		{"a;b", "LANJOBS_ITEM", []string{"sh", "-c", `echo "$(bash -c 'cat {}')"`}},
		{"a;b", "LANJOBS_ITEM", []string{"su", "anna", "-c", "cat {}"}},
		{"a[$(b)]", `"$1"`, []string{"bash", "-c", "echo $(({}))"}},
		{"a\nEOF\nb", `"$1"`, []string{"sh", "-c", "cat <<'EOF'\n{}\nEOF"}},
		{"a b", `"$1"`, []string{"sh", "-c", strings.Repeat("$(", 99) + "cat {}"}},
		{"R&D", "ENVIRON", []string{"sed", "-e", "s/^/{}: /", "in"}},
		{"a|e;#", "ENVIRON", []string{"sed", "s|^|{}|", "in"}},
		{"{a}", "sys.argv", []string{"python3", "-c", `print(f"{}")`}},
		{"A$AP", "$ENV", []string{"perl", "-e", `print "{}"`}},
		{"A$AP", "sys.argv", []string{"python3", "-c", "os.system('cat {}')"}},
		{`a\d`, "sys.argv", []string{"python3", "-c", "open(r'{}')"}},
		{"it's", "sys.argv", []string{"python3", "-c", "# it's\nopen(\"{}\")"}},
		{"it's", "sys.argv", []string{"any-wrapper", "python3", "-W", "ignore", "-c", "open('{}')"}},
		{"it's", "sys.argv", []string{"any-wrapper", "sh", "-c", `nice python3 -c "open('{}')"`}},
		{"it's", "LANJOBS_ITEM", []string{"ruby", "-r", "json", "-e", "open('{}')"}},
		{"a;b", "$ENV", []string{"perl", "-e", "1;", "-e", "print {}"}},
		{`a"b`, "ENVIRON", []string{"nice", "awk", `{print "{}"}`, "in"}},
		{"R&D", "ENVIRON", []string{"nice", "sed", "s/a/{}/", "in"}},
		{"a;b", "LANJOBS_ITEM", []string{"ssh", "nas", "sh -c 'cat {}'"}},
		{"a;b", "%q", []string{"ssh", "nas", `echo "$(cat {})"`}},
		{"a b", "LANJOBS_ITEM", []string{"flock", "/tmp/l", "-c", "wc {}"}},
		{"a b", "LANJOBS_ITEM", []string{"bash", "-c", `bash <<<"cat {}"`}},
		{"a b", "LANJOBS_ITEM", []string{"sh", "-c", `trap 'rm {}' EXIT`}},
		{"a[$(b)]", `"$1"`, []string{"bash", "-c", "(( {} ))"}},
		{"a b", "cannot be read", []string{"sh", "-c", `cat {} "`}},
		{"a,b", "$env:", []string{"pwsh", "-c", "Remove-Item {}"}},
		{"f(1)", "sys.argv", []string{"python3", "-c", "{}"}},
		{"it's", "parameter", []string{"sh", "-c", "psql db <<E\nselect '{}'\nE"}},
		{"a b", "LANJOBS_ITEM", []string{"su", "-s", "/bin/sh", "anna", "-c", "cat {}"}},
		{"R&D", "words", []string{"cmd", "/c", "type {}"}},
	} {
		if out, err := expand(c.item, true, c.words...); err == nil || !strings.Contains(err.Error(), c.safeForm) {
			t.Errorf("%q with %q: %q, %v", c.words, c.item, out.Args, err)
		}
	}
}

func TestOnlyAPatternIsToldHowToBecomeProgramText(t *testing.T) {
	for item, told := range map[string]bool{`\d+`: true, "R&D.txt": false} {
		if _, err := expand(item, false, "sed", "s/{}/x/"); err == nil || strings.Contains(err.Error(), "let a shell insert it") != told {
			t.Errorf("%s: %v", item, err)
		}
	}
}

func TestArgumentsOfABatchFileAreQuotedForCmd(t *testing.T) {
	for item, quoted := range map[string]string{"a.txt": "", "a b": "", "R&D.txt": `"in/R&D.txt"`, "a%20b%20c": `"in/a%20b%20c"`, "a,b": `"in/a,b"`, `a&b\`: `"in/a&b\\"`} {
		c := commandFor(item, true, "x.cmd", "--fast=1", "in/{}")
		c.ViaCmd = true
		want := Expanded{Args: []string{"x.cmd", "--fast=1", "in/" + item}}
		if quoted != "" {
			want.Args[2], want.Env = "%LANJOBS_ARGUMENT_2%", []task.KV{{Name: "LANJOBS_ARGUMENT_2", Value: quoted}}
		}
		if out, err := c.Expand(); err != nil || !slices.Equal(out.Args, want.Args) || !slices.Equal(out.Env, want.Env) {
			t.Errorf("%q: %+v, %v", item, out, err)
		}
	}
	for _, item := range []string{`a"&b`, "a\nb", "%HOME%"} {
		c := commandFor(item, false, "x.cmd", "{}")
		c.ViaCmd = true
		if out, err := c.Expand(); err == nil {
			t.Errorf("%q: %+v", item, out)
		}
	}
}

// A script that is one word cannot get quotes. For the item "report 2024", cmd would delete or overwrite the file "report".
func TestCmdGetsNoHalfOfAFileName(t *testing.T) {
	for script, isRefused := range map[string]bool{
		"sort < in > {}.out":  true,
		"sort {} >out/{}":     true,
		"del {}":              true,
		"echo a && COPY a {}": true,
		"if exist a (del {})": true,
		"if exist a (cd a & echo b) else (del {})": true,
		"@del/q {}":             true,
		"echo done -^> {}":      false,
		"echo (copy {})":        false,
		"echo {}":               false,
		"echo {} > list":        false,
		"> list echo {}":        false,
		"del old & cd {} & run": false,
	} {
		_, err := expand("report 2024", true, "cmd", "/c", script)
		if (err != nil) != isRefused {
			t.Errorf("%s: %v", script, err)
		}
		if _, err := expand("report", true, "cmd", "/c", script); err != nil {
			t.Errorf("%s, for a name without a space: %v", script, err)
		}
	}
	if _, err := expand("a.tmp b.tmp", false, "cmd", "/c", "del {}"); err != nil {
		t.Errorf("a line that names two files: %v", err)
	}
}

func TestOnlyTheFileCommandsOfCmdGetBackslashes(t *testing.T) {
	for _, c := range []struct {
		file       bool
		line, want string
	}{
		{true, "COPY /y {}/b ./out/{}.bak", `COPY /y in\a/b .\out\in\a.bak`},
		{true, "type {} | curl -T - http://nas/{}", `type in\a | curl -T - http://nas/in/a`},
		{true, "copy head/b+{} all", "copy head/b+in/a all"},
		{true, "echo {}", "echo in/a"},
		{false, "dir {}", "dir in/a"},
	} {
		out, err := expand("in/a", c.file, strings.Fields("cmd /c "+c.line)...)
		if got := strings.Join(out.Args, " "); got != "cmd /c "+c.want {
			t.Errorf("%s: %s, %v", c.line, got, err)
		}
	}
}

func TestTildeIsTheHomeFolder(t *testing.T) {
	for _, c := range [][2][]string{
		{{"~/bin/tar", "-f", "~/b.tar", "~", "a~/b", "nas:~/b", "{}"}, {"/home/a b/bin/tar", "-f", "/home/a b/b.tar", "~", "a~/b", "nas:~/b", "~/item"}},
		{{"sh", "-c", "~/bin/a", "sh", "~/b"}, {"sh", "-c", "~/bin/a", "sh", "/home/a b/b"}},
		{{"timeout", "5", "ssh", "nas", "~/b"}, {"timeout", "5", "ssh", "nas", "~/b"}},
		{{"rsync", "-e", "ssh", "a", "~/b", "nas:"}, {"rsync", "-e", "ssh", "a", "/home/a b/b", "nas:"}},
		{{"ssh", "-i", "~/key", "nas", "ls", "~/b"}, {"ssh", "-i", "/home/a b/key", "nas", "ls", "~/b"}},
	} {
		if out, err := expand("~/item", true, c[0]...); err != nil || !slices.Equal(out.Args, c[1]) {
			t.Errorf("%q, %v", out.Args, err)
		}
	}
	homeless := &Command{Words: []string{"ls", "~/b"}, Lookup: func(string) (string, bool) { return "", false }}
	if out, err := homeless.Expand(); err == nil {
		t.Errorf("%q", out.Args)
	}
}

// No script makes Expand panic or hang, or leaves a mark behind.
func FuzzExpand(f *testing.F) {
	for _, script := range []string{`a "$(b '{}' <<E` + "\n{}\nE\n)\" `\\{}`", `python3 -c "f'{}\\`, "${a:-$(({}", "eval eval $'\\{}"} {
		f.Add(script, "it's $a")
	}
	f.Fuzz(func(t *testing.T, script, item string) {
		for _, program := range []string{"sh", "python3", "pwsh"} {
			if out, _ := expand(item, true, program, "-c", script); slices.ContainsFunc(out.Args, hasMark) {
				t.Errorf("%q", out.Args)
			}
		}
	})
}
