package names

import "testing"

func TestStorable(t *testing.T) {
	for name, onWindows := range map[string]bool{"What? Why.mkv": false, "a:b": false, `a\b`: false, "two\nlines": false, "end./a": false, "in/NUL.txt": false,
		"console.log": true, " $1 café's -[x].mkv": true} {
		if err := Storable("windows", name); (err == nil) != onWindows || Storable("linux", name) != nil {
			t.Errorf("%q: %v", name, err)
		}
	}
}

func TestPathsWithinAndBelowAFolder(t *testing.T) {
	for _, c := range []struct {
		path, folder  string
		within, below bool
	}{
		{"out/a/b", "out", true, true},
		{"out", "out", true, false},
		{"outer", "out", false, false},
		{"out", "out/a", false, false},
		{"/mnt/nas", "/", true, true},
		{"/", "/", true, false},
		{"out", "/", false, false},
	} {
		if got := IsWithin(c.path, c.folder); got != c.within {
			t.Errorf("IsWithin(%q, %q) = %v, want %v", c.path, c.folder, got, c.within)
		}
		if got := IsBelow(c.path, c.folder); got != c.below {
			t.Errorf("IsBelow(%q, %q) = %v, want %v", c.path, c.folder, got, c.below)
		}
	}
}
