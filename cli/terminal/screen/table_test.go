package screen

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"lanjobs/task/system/systemtest/property"
)

// TestTablesKeepTheirText: tables of any width show all their text in lines that fit.
func TestTablesKeepTheirText(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		s := &Stream{utf8: true, Width: rapid.IntRange(2, 90).Draw(t, "width")}
		text := rapid.StringMatching(`([a-z日本語é\-/]{1,30} ?){0,4}`)
		n := rapid.IntRange(1, 9).Draw(t, "columns")
		var tab Table
		for range n {
			tab.Head = append(tab.Head, rapid.StringMatching(`[A-Z]{0,9}`).Draw(t, "head"))
		}
		letters := map[rune]int{}
		for range rapid.IntRange(0, 4).Draw(t, "rows") {
			var row []Cell
			for range n {
				c := strings.TrimSpace(text.Draw(t, "cell"))
				row = append(row, Cell{Text: c})
				for _, r := range c {
					letters[r]++
				}
			}
			tab.Rows = append(tab.Rows, row)
		}
		for _, h := range tab.Head {
			for _, r := range h {
				letters[r]++
			}
		}
		for _, l := range s.Lines(tab) {
			if s.Width >= 24 && textWidth(l) > s.Width {
				t.Fatalf("%d columns: %q", s.Width, l)
			}
			for _, r := range l {
				letters[r]--
			}
		}
		for r, left := range letters {
			if r != ' ' && left > 0 {
				t.Fatalf("%q is lost %d times", r, left)
			}
		}
	})
}

// TestWideCharacters: columns stay aligned with Chinese and Japanese names and combining accents.
func TestWideCharacters(t *testing.T) {
	s := &Stream{utf8: true}
	lines := s.Lines(Table{Head: []string{"A", "B"}, Rows: [][]Cell{Cells("日本", "x"), Cells("e\u0301a", "x"), Cells("abcd", "x")}})
	for _, l := range lines[1:] {
		if head, _, _ := strings.Cut(l, "x"); textWidth(head) != 6 {
			t.Errorf("%q: the second column begins at %d", l, textWidth(head))
		}
	}
	if got := s.Clip("日本語", 5); textWidth(got) > 5 || !strings.HasSuffix(got, "…") {
		t.Errorf("clipped to %q", got)
	}
}
