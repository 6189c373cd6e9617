package cli

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

func TestOnlyAFileOrPipeOfItsOwnCanBeData(t *testing.T) {
	dir := t.TempDir()
	open := func(path string) *os.File {
		f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { f.Close() })
		return f
	}
	pipe := func() *os.File {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { r.Close(); w.Close() })
		return w
	}
	a, b, shared := filepath.Join(dir, "a"), filepath.Join(dir, "b"), pipe()
	for line, c := range map[string]struct {
		stdout, stderr *os.File
		log            bool
	}{
		">a 2>b":           {open(a), open(b), false},
		">a 2>/dev/null":   {open(a), open(os.DevNull), false},
		"| x, 2> >(y)":     {pipe(), pipe(), false},
		">>a 2>>a":         {open(a), open(a), true},
		">/dev/null 2>b":   {open(os.DevNull), open(b), true},
		"2>&1 | tee a.log": {shared, shared, runtime.GOOS != "windows"},
	} {
		if isLog(c.stdout, c.stderr) != c.log {
			t.Errorf("%s: want %t", line, c.log)
		}
	}
}
