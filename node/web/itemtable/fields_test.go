package itemtable

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"

	"lanjobs/task"
)

func TestCellsOfTheListStandAsTyped(t *testing.T) {
	for typed, want := range map[string]string{
		"": ``, "7": `7`, "007": `007`, "1e-5": `1e-5`, "-.5": `-.5`, "true": `true`, "2026-03-01": `2026-03-01`, "abc": `"abc"`,
		"0,5": `"0,5"`, "64,128": `"64,128"`, "-0,5": `"-0,5"`, "+1": `"+1"`, "-1,5e-3": `"-1,5e-3"`, "-5%": `"-5%"`, "True": `"True"`,
		"FALSE": `"FALSE"`, "2026-03-01T10:00:00Z": `"2026-03-01T10:00:00Z"`, "1 May 2026": `"1 May 2026"`, "(3, 4)": `"(3, 4)"`,
		"=1+2": `"'=1+2"`, "-1+2": `"'-1+2"`, "-A1": `"'-A1"`, "-1\n=2": "\"'-1\n=2\"", "'x": `"'x"`, "#ff0000": `"#ff0000"`, "-": `"-"`, " @x": `"' @x"`,
	} {
		if got := typedCell(typed).String(); got != want {
			t.Errorf("%q became %s, want %s", typed, got, want)
		}
	}
}

// randomText returns a short text of the pieces that have a meaning for CSV, a spreadsheet or a number.
func randomText(random *rand.Rand) string {
	pieces := []string{"0", "1", "64", ",", ",", ".", ":", "/", "-", "+", "=", "e", `"`, "'", ";", " ", "\t", "\n", "\r", "True", "nan", "May", "ü"}
	var text string
	for range random.IntN(5) {
		text += pieces[random.IntN(len(pieces))]
	}
	return text
}

func TestRandomTablesAreReadBack(t *testing.T) {
	const rowCount = 20
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		text := func() string { return randomText(random) }
		table := &Table{Columns: []string{"1" + text(), "2" + text()}, ForPrograms: seed%2 == 0}
		want := [][]string{{table.Columns[0], table.Columns[1], "state", "machine", "seconds", "results", "last_line", "note", "shard", "output", "field"}}
		for range rowCount {
			field := text()
			line, _ := json.Marshal(map[string]string{"field": field})
			r := Row{Cells: []string{text(), text()}, State: text(), Machine: text(), Results: []string{text()}, Line: Line{Text: string(line)},
				Note: text(), Shard: text(), Outputs: []task.KV{{Name: "output", Value: text()}}}
			table.Add(r)
			want = append(want, []string{r.Cells[0], r.Cells[1], r.State, r.Machine, "", r.Results[0], r.Line.Text, r.Note, r.Shard, r.Outputs[0].Value, field})
		}
		got := written(t, table)
		if len(got) != len(want) {
			t.Fatalf("seed %d: %d rows, want %d", seed, len(got), len(want))
		}
		for i, row := range want {
			for k, cell := range row {
				cell = strings.ReplaceAll(cell, "\r\n", "\n") // as encoding/csv reads it
				if got[i][k] != cell && got[i][k] != "'"+cell {
					t.Fatalf("seed %d: row %d is read as %q, want %q", seed, i, got[i], row)
				}
			}
		}
	}
}
