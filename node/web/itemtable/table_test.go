package itemtable

import (
	"encoding/csv"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"lanjobs/task"
)

// written returns the header and the rows of a table, as a program reads them.
func written(t *testing.T, table *Table) [][]string {
	t.Helper()
	defer table.Close()
	var file strings.Builder
	if err := table.WriteCSV(&file); err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(strings.NewReader(file.String())).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	return rows
}

// wantFurther compares the further columns of a table that has one column of the user's. The header comes first.
func wantFurther(t *testing.T, table *Table, want ...string) {
	t.Helper()
	got := task.Map(written(t, table), func(row []string) string { return strings.Join(row[8:], "|") })
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func wantWarning(t *testing.T, table *Table, part string) {
	t.Helper()
	if got := table.Warnings(); len(got) != 1 || !strings.Contains(got[0], part) {
		t.Errorf("got %q, want one warning with %q", got, part)
	}
}

func tableOf(outputs ...string) *Table {
	table := &Table{}
	for _, output := range outputs {
		table.Add(Row{Line: LastLine(output)})
	}
	return table
}

func TestFurtherColumnsFollowTheOthers(t *testing.T) {
	table := &Table{Columns: []string{"lr", "state"}}
	table.Add(Row{Cells: []string{"0.1", "Ohio"}, State: "succeeded", Machine: "pc", Seconds: new(1.5), Results: []string{"a", "b"},
		Line: LastLine(`{"loss": 2}`), Note: "attempt 2", Shard: "main/0", Outputs: []task.KV{{Name: "model", Value: "m.pt"}}})
	got := task.Map(written(t, table), func(row []string) string { return strings.Join(row, "|") })
	want := []string{"lr|state|lanjobs_state|machine|seconds|results|last_line|note|shard|model|loss", "0.1|Ohio|succeeded|pc|1.5|a\nb|{\"loss\": 2}|attempt 2|main/0|m.pt|2"}
	if !slices.Equal(got, want) || table.Warnings() != nil {
		t.Errorf("got %q and %q", got, table.Warnings())
	}
}

func TestColumnsStandInTheOrderOfTheirFirstValue(t *testing.T) {
	wantFurther(t, tableOf("done", `{"z": 1, "a": 2}`, `{}`, `{"m":3,"z":4,"m":5}`), "z|a|m", "||", "1|2|", "||", "4||5")
}

func TestANameThatIsTakenGetsAPrefix(t *testing.T) {
	table := &Table{Columns: []string{"lr"}}
	table.Add(Row{Line: LastLine(`{"lr": 1, "json_lr": 2, "state": 3, "loss": 4, "": 5}`)})
	table.Add(Row{Outputs: []task.KV{{Name: "loss", Value: "6"}, {Name: "note", Value: "7"}}})
	wantFurther(t, table, "json_json_lr|json_lr|json_state|json_loss|json_|loss|output_note", "1|2|3|4|5||", "|||||6|7")
}

func TestNumbersStayAsTheyWerePrinted(t *testing.T) {
	for number := range strings.FieldsSeq("-3 -0 -0.0 1e-5 1E+300 3.10 123456789012345678901234567890 NaN Infinity -Infinity true false") {
		table := &Table{}
		table.Add(Row{Line: LastLine(`{"a":` + number + `}`), Outputs: []task.KV{{Name: "b", Value: number}}})
		wantFurther(t, table, "b|a", number+"|"+number)
	}
	table := &Table{}
	table.Add(Row{Outputs: []task.KV{{Name: "a", Value: "-.5"}, {Name: "b", Value: "-inf"}, {Name: "c", Value: "007"}}})
	wantFurther(t, table, "a|b|c", "-.5|-inf|'007")
}

func TestTextStaysText(t *testing.T) {
	table := &Table{}
	table.Add(Row{Line: LastLine(`{"=a": "=1+2", "b": "007", "c": null, "d": "K\u00f6ln, \"x\"}\\\n"}`), Outputs: []task.KV{{Name: "e", Value: "-1+cmd"}}})
	wantFurther(t, table, "e|'=a|b|c|d", "'-1+cmd|'=1+2|'007||Köln, \"x\"}\\\n")
}

func TestTheLastLineIsWhatATerminalShows(t *testing.T) {
	for _, output := range []string{"x\n{\"a\": 1}", "{\"a\": 1}\r\n\r\n \n", "50%\r  {\"a\": 1}\n", "\x1b[1m{\"a\": 1}\x1b[0m\n", strings.Repeat("x", 2*TailBytes) + "\n{\"a\": 1}\n"} {
		wantFurther(t, tableOf(output), "a", "1")
	}
	if got := LastLine("\n \n", "second\n", "third\n"); got.Text != "second" {
		t.Errorf("got %+v", got)
	}
}

func TestOnlyAFlatObjectGivesColumns(t *testing.T) {
	for _, line := range []string{`{"a": 1, "b": [2]}`, `{"a": {"b": 1}}`, `{'a': 1}`, `{"a": 1,}`, `{,"a": 1}`, `{"a": 1} {"b": 2}`, `{"a": =1}`, `{"a": nullx}`, `{"a": 01}`, `{"a": "\x"}`, `{"a": "}`, `{"a" 1}`, "{\n\"a\": 1\n}"} {
		table := tableOf("", line)
		wantFurther(t, table, "", "", "")
		wantWarning(t, table, "in row 2, the last line gives no columns")
	}
	table := tableOf(`[1]`, `{"a": 1`, `{"a\`, `loss {"a": 1}`)
	wantFurther(t, table, "", "", "", "", "")
	if table.Warnings() != nil {
		t.Errorf("got %q", table.Warnings())
	}
}

func TestTheLineOfABatchIsNoItemsAnswer(t *testing.T) {
	table := &Table{}
	table.Add(Row{Line: LastLine(`{"a": 1}`), Outputs: []task.KV{{Name: "b", Value: "x\ny"}}, IsShared: true})
	wantFurther(t, table, "b", "x\ny")
	wantWarning(t, table, "whole batch")
}

func TestASkippedRowSaysWhyItHasNoAnswer(t *testing.T) {
	table := &Table{}
	table.Add(Row{IsSkipped: true})
	table.Add(Row{IsSkipped: true})
	wantWarning(t, table, "in row 1 and 1 more, there is no output")
}

func TestALineThatIsCutSaysSo(t *testing.T) {
	table := &Table{}
	table.Add(Row{State: "succeeded", Line: LastLine(strings.Repeat(".", lineBytes+1))})
	table.Add(Row{State: "failed", Line: Line{Flaw: "It never started."}})
	if table.LacksValues() {
		t.Error("neither row can have had values")
	}
	table.Add(Row{State: "succeeded", Line: LastLine(`{"a": "` + strings.Repeat("x", lineBytes) + `"}`)})
	if row := written(t, table)[3]; len(row) != 8 || !table.LacksValues() || !strings.Contains(row[6], "too long") {
		t.Errorf("%d cells, and the note %q", len(row), row[6])
	}
	wantWarning(t, table, "in row 3, the last line of output is missing or cut")
}

func TestTooManyNamesAreNotDroppedInSilence(t *testing.T) {
	table := &Table{}
	var full Row
	for i := range MaxFurtherColumns - 1 {
		full.Outputs = append(full.Outputs, task.KV{Name: strconv.Itoa(i)})
	}
	table.Add(full)
	table.Add(Row{Line: LastLine(`{"a": 0}`)})
	table.Add(Row{Line: LastLine(`{"b": 2, "a": 1}`)})
	rows := written(t, table)
	last := rows[len(rows)-1]
	if len(last) != 8+MaxFurtherColumns || last[len(last)-1] != "1" || !table.LacksValues() || !strings.Contains(last[6], "No column for 1 value") {
		t.Errorf("%d cells, and the note %q", len(last), last[6])
	}
	wantWarning(t, table, "in row 3, some values are left out")
}

// largeTable returns a table that does not fit in memory. Only its last row has a further column.
func largeTable(t *testing.T, tempDir string) *Table {
	t.Setenv("TMPDIR", tempDir)
	t.Setenv("TMP", tempDir)
	table := &Table{}
	for i := range 5 {
		table.Add(Row{Cells: []string{strconv.Itoa(i)}, Note: strings.Repeat("x", memoryBytes/4)})
	}
	table.Add(Row{Line: LastLine(`{"a": 1}`)})
	return table
}

func TestManyRowsWaitInAFile(t *testing.T) {
	dir := t.TempDir()
	table := largeTable(t, dir)
	if len(table.rows.newest) > memoryBytes {
		t.Errorf("%d bytes are in memory", len(table.rows.newest))
	}
	got := strings.Join(task.Map(written(t, table), func(row []string) string { return row[0] + ":" + row[8] }), " ")
	left, _ := os.ReadDir(dir)
	if got != "item:a 0: 1: 2: 3: 4: :1" || len(left) > 0 {
		t.Errorf("got %q, and %v is left", got, left)
	}
}

func TestATableThatLostRowsWritesNothing(t *testing.T) {
	var file strings.Builder
	err := largeTable(t, filepath.Join(t.TempDir(), "missing")).WriteCSV(&file)
	if err == nil || !strings.Contains(err.Error(), "TMPDIR") || file.Len() > 0 {
		t.Errorf("wrote %d bytes: %v", file.Len(), err)
	}
}

func TestNumbersOfTheListStayAsTypedForPrograms(t *testing.T) {
	for keepsNumbers, want := range map[bool]string{true: "1e-5 0.10 007 '=1+2", false: "'1e-5 '0.10 '007 '=1+2"} {
		table := &Table{Columns: []string{"a", "b", "c", "d"}, ForPrograms: keepsNumbers}
		table.Add(Row{Cells: []string{"1e-5", "0.10", "007", "=1+2"}})
		if got := strings.Join(written(t, table)[1][:4], " "); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestAnswersStayAsPrintedForPrograms(t *testing.T) {
	for forPrograms, want := range map[bool]string{true: "007 2027-01-05 #ff0000 '=1+2 0042", false: "'007 '2027-01-05 '#ff0000 '=1+2 '0042"} {
		table := &Table{ForPrograms: forPrograms}
		table.Add(Row{Outputs: []task.KV{{Name: "id", Value: "007"}}, Line: LastLine(`{"day": "2027-01-05", "colour": "#ff0000", "sum": "=1+2"}`)})
		table.Add(Row{Line: LastLine("0042")})
		rows := written(t, table)
		if got := strings.Join(rows[1][8:], " ") + " " + rows[2][slices.Index(rows[0], "last_line")]; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestNoteNamesTheDoubtAfterAStop(t *testing.T) {
	table := &Table{}
	table.Add(Row{State: "succeeded", Stopped: task.StopDrain})
	table.Add(Row{State: "succeeded"})
	rows := written(t, table)
	note := slices.Index(rows[0], "note")
	if !strings.Contains(rows[1][note], task.StopDrain.Doubt()) || rows[2][note] != "" {
		t.Errorf("got %q", rows)
	}
}
