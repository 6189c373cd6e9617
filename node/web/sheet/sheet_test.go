package sheet

import (
	"encoding/csv"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

func TestWhatASpreadsheetWouldChangeGetsAnApostrophe(t *testing.T) {
	for _, text := range []string{
		"=1+2", "+1", "-x", "--lr 3", "@SUM(A1)", "\tx", "\rx", "\nx", " =1+2", "＝1", "#N/A", "'x", "TRUE", "false",
		"01234", "1234567890123456", "2310009E13", "1e5", "-0", ".5", "5%", "€5", "(5)", "1,000", "１２",
		"1/2", "1-2", "2024-03-01", "2024-03-01T10:00:00Z", "12:30", "5 pm", "MARCH1", "SEPT2", "1st May 2020", "2024年3月1日",
	} {
		if want := `"'` + text + `"`; Text(text).String() != want || Measurement(text).String() != want {
			t.Errorf("%q became %s and %s", text, Text(text), Measurement(text))
		}
	}
}

func TestOtherCellsStayAsTheyAre(t *testing.T) {
	for text, want := range map[string]string{
		"": "", "0": "0", "-0.5": "-0.5", "123456789012345": "123456789012345",
		"May": `"May"`, "t1": `"t1"`, "001.jpg": `"001.jpg"`, "main/3": `"main/3"`, "Köln": `"Köln"`, `a";=1`: `"a"";=1"`, "a\r\nb": "\"a\r\nb\"", "\x00a\x1b": `"␀a␛"`,
	} {
		if got := Text(text).String(); got != want {
			t.Errorf("%q became %s, want %s", text, got, want)
		}
	}
}

func TestOnlyAMeasurementMayChangeItsSpelling(t *testing.T) {
	for _, text := range []string{"3.10", "1e-05", "-2.5E+10", "0.9133333333333333"} {
		if Measurement(text).String() != text || Text(text).String() != `"'`+text+`"` {
			t.Errorf("%q became %s and %s", text, Measurement(text), Text(text))
		}
	}
	if pi := "3.14159265358979323846"; Measurement(pi).String() == pi {
		t.Error("a spreadsheet would round a long fraction")
	}
}

func TestAProgramGetsTheTextBack(t *testing.T) {
	want := []string{"=1", "'quoted'", "a,\"b\"\nc", "", "007", "7"}
	var file strings.Builder
	w := NewWriter(&file)
	w.Row(task.Map(want, Text))
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	row, err := csv.NewReader(strings.NewReader(file.String())).Read()
	got := task.Map(row, func(cell string) string { return strings.TrimPrefix(cell, "'") })
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("%q is read as %q (%v)", file.String(), got, err)
	}
}
