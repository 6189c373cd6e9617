package web

import "testing"

func TestLabelsKeepWhatTellsNamesApart(t *testing.T) {
	for _, c := range []struct {
		names []string
		want  label // of the first name
	}{
		{[]string{"in/holiday-take-10.mov", "in/holiday-take-20.mov"}, label{"", "holiday-take-", "10", ".mov"}},
		{[]string{"anna-final-cut.mov", "ben-final-cut.mov"}, label{"", "", "anna", "-final-cut.mov"}},
		{[]string{"/data/run7/out.csv", "/data/run8/out.csv"}, label{"", "", "run7", "/out.csv"}},
		{[]string{"https://example.com/a/", "https://example.com/b/"}, label{"", "", "a", "/"}},
		{[]string{"größenänderung0001", "größenänderung0002"}, label{"", "größenän", "derung0001", ""}},
		{[]string{"part 1,0,20", "part 10,200,220", "part 2,20,40"}, label{"", "part ", "1", ",0,20"}},
		{[]string{"day1-take1.mov", "day1-take2.mov", "day2-take1.mov"}, label{"", "day1-", "take1", ".mov"}},
		{[]string{"a", "a b", "ab/c"}, label{"", "", "a", ""}},
		{[]string{"in/alone.mov", "in/alone.mov"}, label{"", "", "alone", ".mov"}},
		{[]string{".mov", "a.mov"}, label{"", "", "", ".mov"}},
	} {
		if got := labelsOf(c.names)[c.names[0]]; got != c.want {
			t.Errorf("%q: got %q, want %q", c.names, got, c.want)
		}
	}
}
