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
