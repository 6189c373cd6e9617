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
		{[]string{"in/alone.mov", "in/alone.mov"}, label{"", "", "alone", ".mov"}},
		{[]string{".mov", "a.mov"}, label{"", "", "", ".mov"}},
	} {
		if got := labelsOf(c.names)[c.names[0]]; got != c.want {
			t.Errorf("%q: got %q, want %q", c.names, got, c.want)
		}
	}
}
