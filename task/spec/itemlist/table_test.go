package itemlist

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/text/plaintext"
)

func TestATableIsTheSameHoweverItIsSaved(t *testing.T) {
	want := [][]string{{"a,b", "1"}, {"two\nlines", `5" disk`}}
	for _, text := range []string{
		"name,lr\n\"a,b\",1\n\"two\nlines\",\"5\"\" disk\"",
		"\uFEFFname;lr\r\na,b;1\r\n;\r\n\r\n\"two\r\nlines\";\"5\"\" disk\"\r\n",
		string(plaintext.UTF16("name\tlr\r\na,b\t1\r\n\"two\nlines\"\t\"5\"\" disk\"\r\n")),
		"sep=;\r\nname;lr\r\na,b;1\r\n\"two\nlines\";\"5\"\" disk\"\r\n",
		",,,\n,name,lr,\n,\"a,b\",1,\n,\"two\nlines\",\"5\"\" disk\",\n",
		"\"name\",\"lr\"\r\"a,b\",\"1\"\r\"two\rlines\",\"5\"\" disk\"\r",
		"name, lr\n\"a,b\", 1\n\"two\nlines\", \"5\"\" disk\"\n",
	} {
		list, err := Read(strings.NewReader(text), CSV)
		if err != nil || !slices.Equal(list.Columns, []string{"name", "lr"}) || !slices.EqualFunc(task.Map(list.Items, task.SplitRow), want, slices.Equal) {
			t.Errorf("%q: %+v, %v", text, list, err)
		}
	}
}

func TestSeparatorsInsideCellsAreText(t *testing.T) {
	for text, want := range map[string][]string{
		"lr\n0,1\n0,25\n":                 {"0,1"},
		"command\na; b\nc\nd\n":           {"a; b"},
		"size, cm;name\n1;a\n2;b\n":       {"1", "a"},
		"file;size, MB\na.mov;12\n":       {"a.mov", "12"},
		"file;size (w, h, d)\na.mov;12\n": {"a.mov", "12"},
		"a,b\nx;y,z\n":                    {"x;y", "z"},
	} {
		if list, err := Read(strings.NewReader(text), CSV); err != nil || !slices.Equal(task.SplitRow(list.Items[0]), want) {
			t.Errorf("%q: %+v, %v", text, list, err)
		}
	}
}

func TestRowsDecideTheSeparatorWithoutAHeader(t *testing.T) {
	const first = "a.jpg,red|green|blue\n"
	list, err := ReadTable(strings.NewReader(first+"b.jpg,red\n"), TableOptions{NoHeader: true})
	if want := []string{"a.jpg", "red|green|blue"}; err != nil || !slices.Equal(task.SplitRow(list.Items[0]), want) {
		t.Errorf("got %+v, %v; want the first row %q", list, err, want)
	}
	if list, err := ReadTable(strings.NewReader(first+"b.jpg,x|y|z\n"), TableOptions{NoHeader: true}); err == nil {
		t.Errorf("got %q, want an error, because two separators fit", list.Items)
	}
}

func TestDecimalCommasStayAndGetANote(t *testing.T) {
	list, err := Read(strings.NewReader("n;lr\n1;2\n2;0,01\n"), CSV)
	if err != nil || list.Items[1] != `2,"0,01"` || len(list.Notes) != 1 || !strings.Contains(list.Notes[0], "line 3") {
		t.Errorf("%+v, %v", list, err)
	}
}

func TestEachColumnGetsAVariableOfItsOwn(t *testing.T) {
	list, err := Read(strings.NewReader(",Learning Rate,Größe,n,N,名前,lr (x)\n0,1,2,3,4,5,6\n"), CSV)
	if want := []string{"1", "learning_rate", "grosse", "n", "n_5", "6", "lr_x"}; err != nil || !slices.Equal(list.Columns, want) {
		t.Fatalf("%+v, %v", list, err)
	}
	for name, want := range map[string]string{"learning rate": "learning_rate", "LEARNING_RATE": "learning_rate", "gro\u0308ße": "grosse", "n": "n", "N": "n_5",
		"名前": "6", "3": "grosse", "lr (x)": "lr_x", "8": "", "": "", "lr": ""} {
		if got, _ := list.Column(name); got != want {
			t.Errorf("{%s} is the column %q, want %q", name, got, want)
		}
	}
	if !strings.Contains(list.Renamed, "LANJOBS_ITEM_GROSSE") || strings.Contains(list.Renamed, "LEARNING") {
		t.Errorf("note: %s", list.Renamed)
	}
}

func TestBadTablesAreRefusedWithTheirLine(t *testing.T) {
	for text, want := range map[string]string{
		"":                         "no rows",
		"\na,b\n,\n":               "header in line 2, but no rows",
		"a,b\n\"1\n2\",3\n4\n":     "line 4 has 1 cell",
		"sep=;\na;b\n1;2;3\n":      "line 3 has 3 cells",
		"a,b\n1,\"2\n3,4\n":        "line 2 has a quote",
		"My sweep\na;b\n1;2\n":     "line 1 looks like a title",
		"Report\nMay\na,b\n1,2\n":  "line 1 looks like a title",
		"My sweep,,\na,b,c\n1,2,3": "line 1 looks like a title",
		"My sweep,\na,b\n1,2":      "line 1 looks like a title",
		"Sweep, May\na;b\n1;2\n":   "title",
		"a,b;c\n1,2;3\n":           "a comma or by a semicolon",
		"a,b,a\n1,2,3\n":           `"a" twice`,
		"0.1,32\n0.2,64\n":         "only numbers",
		"a,b\n1,2\na,b\n3,4\n":     "line 3 repeats",
		"a,b\n1,\xe4\n":            "line 2 is not UTF-8",
		"PK\x03\x04\x14\x00":       "workbook",
	} {
		if got := refusal(t, text, CSV); !strings.Contains(got, want) {
			t.Errorf("%q: %s", text, got)
		}
	}
}
