package typed

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/commands/run/request"
)

func TestNamedFiles(t *testing.T) {
	dir, other := t.TempDir(), filepath.Join(t.TempDir(), "model.bin")
	for _, path := range []string{other, filepath.Join(dir, "w.py"), filepath.Join(dir, "my data.txt"), filepath.Join(dir, "log")} {
		if err := os.WriteFile(path, nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for args, want := range map[string][]string{
		"python3¦w.py¦missing.txt":          {"w.py"},
		"./w.py":                            {"./w.py"},
		"w.py":                              nil, // a program on the PATH
		"x¦--in=my data.txt":                {"my data.txt"},
		`sh¦-c¦sort <"my data.txt" >> log`:  {"my data.txt"},
		`sh¦-c¦cat log|./w.py`:              {"log", "./w.py"},
		"sh¦-c¦cat *.py; expr 2 * 3":        {"w.py"},
		"x¦" + other:                        {other},
		other:                               nil, // each machine has its own programs
		"cat¦/etc/passwd¦/¦/proc/self/stat": nil,
	} {
		if got := namedFiles(&request.Request{Command: strings.Split(args, "¦"), Dir: dir}); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", args, got, want)
		}
	}
}
