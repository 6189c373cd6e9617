package typed

import (
	"strings"
	"testing"

	"lanjobs/cli/commands/run/request"
	"lanjobs/task"
	"lanjobs/task/spec/itemlist"
)

// typed holds the flags before "--", and the list that they have read.
type typed struct {
	request.Request
	list list
}

func kindsOfLists(t *testing.T) (files, lines, batches, rows typed) {
	table, err := itemlist.Read(strings.NewReader("lr,batch size,name,No.\n1,2,3,4\n"), itemlist.CSV)
	if err != nil {
		t.Fatal(err)
	}
	piped := []string{request.Stdin}
	return typed{request.Request{List: request.List{Repeat: request.EachFile, Sources: []string{"*"}}}, list{patterns: []string{"*"}}},
		typed{request.Request{List: request.List{Repeat: request.EachLine, Sources: piped}}, list{}},
		typed{request.Request{List: request.List{Repeat: request.EachLine, Sources: piped, Size: 2}}, list{}},
		typed{request.Request{List: request.List{Repeat: request.EachRow, Sources: piped}}, list{List: *table}}
}

// command returns the command of the job file, and the notes. Words are divided by ¦.
func (l typed) command(args string) (string, []string, error) {
	l.Command = strings.Split(args, "¦")
	f, notes, err := newJobFile(&l.Request, &l.list, &environment{})
	if err != nil {
		return "", nil, err
	}
	return strings.Join(f.Command, "¦"), notes, nil
}

func TestPlaceholders(t *testing.T) {
	files, lines, batches, rows := kindsOfLists(t)
	for _, c := range []struct {
		list       typed
		args, want string // @ stands for LANJOBS_ITEM
	}{
		{files, "x¦{.}¦{{}}¦{lr}", "x¦${@_DIR}/${@_STEM}¦{${@}}¦{lr}"},
		{files, "sh¦-c¦x {}", "sh¦-c¦x ${@}"},
		{lines, "x¦{.}", "x¦${@_ROOT}"},
		{lines, "sh¦-c¦echo ${#} $@", "sh¦-c¦echo ${#} $@"},
		{lines, `sh¦-c¦x {} "{}" '{/}' $${HOME}`, `sh¦-c¦x "${@}" "${@}" '${@_NAME}' $${HOME}`},
		{lines, "sh¦-c¦{}", "sh¦-c¦${@}"},
		{batches, "x", "x¦${@S}"},
		{batches, "sh¦-c¦lanjobs task next", "sh¦-c¦lanjobs task next"},
		{rows, "x", "x¦${@_LR}¦${@_BATCH_SIZE}¦${@_NAME}¦${@_NO}"},
		{rows, "x¦--lr={LR}¦{batch size}¦{3}¦{{lr}}¦{{.Name}}", "x¦--lr=${@_LR}¦${@_BATCH_SIZE}¦${@_NAME}¦{lr}¦{{.Name}}"},
		{rows, `x¦{"lr": {lr}}¦${HOME}¦%{http_code}¦{a,b}`, `x¦{"lr": ${@_LR}}¦${HOME}¦%{http_code}¦{a,b}`},
		{rows, "awk¦{print}¦{name}", "awk¦{print}¦${@_NAME}"},
		{rows, "sh¦-c¦x {lr} | awk '{print}' | jq '{id}'", `sh¦-c¦x "${@_LR}" | awk '{print}' | jq '{id}'`},
		{rows, "x¦{nmae}", "Did you mean {name}?"},
		{rows, "python3¦-c¦print({nam})", "Did you mean {name}?"},
		{rows, "python3¦x.py¦{epochs}", `has no column "epochs"`},
		{rows, `sh¦-c¦x "{epochs}"`, `no column "epochs"`},
		{rows, "x¦{/.}", "a row has columns"},
		{lines, "mv¦{}¦{1.}.bak¦{1/}¦{1//}¦{1/.}", "mv¦${@}¦${@_ROOT}.bak¦${@_NAME}¦${@_DIR}¦${@_STEM}"},
		{files, "x¦{1.}", "x¦${@_DIR}/${@_STEM}"},
		{lines, "grep¦-E¦[0-9]{1}", "grep¦-E¦[0-9]{1}¦${@}"},
		{lines, "sh¦-c¦echo {1..3} {a,b} ${x%.*} ${##} {}", `sh¦-c¦echo {1..3} {a,b} ${x%.*} ${##} "${@}"`},
		{lines, "jq¦{..}¦{}", "jq¦{..}¦${@}"},
		{rows, "x¦{name.}¦{3/.}¦{No.}", "x¦${" + task.PartVar("name", task.PartRoot) + "}¦${" + task.PartVar("name", task.PartStem) + "}¦${@_NO}"},
		{rows, "x¦{nmae/}", "Did you mean {name}?"},
	} {
		expand := strings.NewReplacer("@", "LANJOBS_ITEM").Replace
		got, _, err := c.list.command(expand(c.args))
		if err == nil && got != expand(c.want) || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %s, %v", c.args, got, err)
		}
	}
}

func TestOtherPlaceholdersOfParallelAreRefused(t *testing.T) {
	files, lines, batches, rows := kindsOfLists(t)
	for _, text := range []string{"{..}", "{...}", "{/..}", "{/...}", "{+/}", "{+.}", "{+..}", "{%}", "{##}", "{0#}", "{0%}", "{1..}", "{-1}", "{-1.}", "{9.}",
		"{%.log}", "{:-x}", "{^^}", "{= s/a/b/ =}", "{=1 s/a{2}/b/ =}", "{1=$_++=}"} {
		for _, list := range []typed{files, lines, batches, rows} {
			for _, args := range []string{"mv¦a¦" + text + ".bak", "sh¦-c¦mv a " + text + ".bak"} {
				if got, _, err := list.command(args); err == nil {
					t.Errorf("--%s %s is accepted: %s", list.List.Repeat, args, got)
				}
			}
		}
	}
}

func TestNotesAboutPlaceholders(t *testing.T) {
	_, lines, _, rows := kindsOfLists(t)
	for _, c := range []struct {
		list       typed
		args, want string
	}{
		{lines, "echo¦{1}", "{1}"},
		{lines, "mv¦{}¦{1}.bak", "{1}"},
		{lines, "mv¦{}¦{name}.bak", "{name}"},
		{lines, "mv¦{}¦{file.}.bak", "{file.}"},
		{lines, "mv¦{}¦{/a/b}", "{/a/b}"},
		{lines, "echo¦{./}", "{./}"},
		{lines, "echo¦[0-9]{1}", "{1}"},
		{lines, "echo¦[0-9]{1}¦{}", ""},
		{lines, "awk¦{print}¦{}", ""},
		{lines, "curl¦-w¦%{http_code}¦{}", ""},
		{rows, "echo¦{1}¦{name/}", ""},
	} {
		_, notes, err := c.list.command(c.args)
		if got := strings.Join(notes, "\n"); err != nil || !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: %q, %v", c.args, got, err)
		}
	}
}

func TestMisleadingNumberKeepsItsColumnAndWarnsOnce(t *testing.T) {
	table, err := itemlist.Read(strings.NewReader("样本,文件1,文件2\na,b,c\n"), itemlist.CSV)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		command, files, results []string
		warnings                int
	}{
		"headings": {command: []string{"{文件2}"}},
		"command":  {command: []string{"{2}", "{2}"}, files: []string{"{2}"}, warnings: 1},
		"files":    {command: []string{"{文件2}"}, files: []string{"{2}"}, warnings: 1},
		"results":  {command: []string{"{文件2}"}, results: []string{"{2.}.txt"}, warnings: 1},
	} {
		req := &request.Request{List: request.List{Repeat: request.EachRow, Sources: []string{request.Stdin}}}
		req.Command, req.Files.Patterns, req.Results.Required = append([]string{"echo"}, c.command...), c.files, c.results
		f, _, err := newJobFile(req, &list{List: *table}, &environment{})
		if err != nil {
			t.Fatal(err)
		}
		if len(f.warnings) != c.warnings || f.Command[1] != "${LANJOBS_ITEM_2}" {
			t.Errorf("%s: the command is %q, with the warnings %q", name, f.Command, f.warnings)
		}
	}
}

func TestTextThatIsNearlyAHeadingStaysAndWarns(t *testing.T) {
	table, err := itemlist.Read(strings.NewReader("name,销售额（元）,Price (USD),print\na,b,c,d\n"), itemlist.CSV)
	if err != nil {
		t.Fatal(err)
	}
	for args, want := range map[string]string{ // the placeholder to write
		"echo¦{销售额(元)}¦{销售额(元)}":       "{销售额（元）}",
		"echo¦{销售额（万元）}":               "{销售额（元）}",
		"echo¦{销售额(元)/.}":              "{销售额（元）/.}",
		"echo¦{Price (EUR)}":           "{Price (USD)}",
		"echo¦{price ($)}":             "{Price (USD)}",
		"echo¦{Prise (USD)}":           "{Price (USD)}",
		`sh¦-c¦echo "{Price (EUR)}"`:   "{Price (USD)}",
		"echo¦{{Price (EUR)}}":         "",
		"echo¦{Weight (kg)}":           "",
		"awk¦{print($1)}":              "",
		"ssh¦nas¦{print $1}":           "",
		"sh¦-c¦ls | awk '{print($1)}'": "",
		`echo¦{"name"}¦{"name": 1}`:    "",
		"echo¦{name:1}¦{name,x}":       "",
		"sh¦-c¦{ name; }; ${name%x}":   "",
	} {
		req := &request.Request{List: request.List{Repeat: request.EachRow, Sources: []string{request.Stdin}}}
		words := strings.Split(args, "¦")
		req.Command = append(words, "{name}")
		f, _, err := newJobFile(req, &list{List: *table}, &environment{})
		if err != nil {
			t.Fatalf("%s: %v", args, err)
		}
		if got := strings.Join(f.Command[:len(words)], "¦"); got != args {
			t.Errorf("%s has become %s", args, got)
		}
		_, proposed, _ := strings.Cut(strings.Join(f.warnings, "\n"), ", write ")
		unquoted := strings.Trim(proposed, `'".`)
		if unquoted != want {
			t.Errorf("%s: the warnings are %q", args, f.warnings)
		}
	}
}
