package preflight

import (
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

func TestSplitItem(t *testing.T) {
	for item, want := range map[string][]string{ // name, stem, directory, root
		"":              {"", "", "", ""},
		"a.mov":         {"a.mov", "a", ".", "a"},
		"in/sub/a.b.mp": {"a.b.mp", "a.b", "in/sub", "in/sub/a.b"},
		"/a":            {"a", "a", "/", "/a"},
		".bashrc":       {".bashrc", ".bashrc", ".", ".bashrc"},
		"dir.d/x":       {"x", "x", "dir.d", "dir.d/x"},
		"customer 7":    {"customer 7", "customer 7", ".", "customer 7"},
	} {
		if got := task.Map(ItemVars(&task.StageSpec{}, item)[1:], func(kv task.KV) string { return kv.Value }); !slices.Equal(got, want) {
			t.Errorf("%q: %q, want %q", item, got, want)
		}
	}
}

func TestBaseEnvWithoutAnyEnvironment(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("passes on what there is")
	}
	got := map[string]string{}
	for _, kv := range BaseEnv(func(string) string { return "" }) {
		got[kv.Name] = kv.Value
	}
	for _, name := range []string{"PATH", "HOME", "USER", "LOGNAME", "LANG", "TMPDIR"} {
		if got[name] == "" {
			t.Errorf("%s is empty", name)
		}
	}
	if !strings.HasSuffix(got["LANG"], "UTF-8") || utf8Locale("de_DE.utf8") != "de_DE.utf8" || !strings.HasSuffix(utf8Locale("C"), "UTF-8") {
		t.Errorf("LANG=%s", got["LANG"])
	}
}

func TestPathIsTheSameHoweverTheNodeWasStarted(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("tells its folders by itself")
	}
	for given, first := range map[string]string{"": "", "/usr/bin:/bin": "/usr/bin", "/home/anna/bin:/usr/bin": "/home/anna/bin"} {
		var path []string
		for _, kv := range BaseEnv(func(name string) string { return map[string]string{"PATH": given}[name] }) {
			if kv.Name == "PATH" {
				path = filepath.SplitList(kv.Value)
			}
		}
		if first != "" && path[0] != first {
			t.Errorf("%q: the folders of its owner come first, not %q", given, path)
		}
		for _, dir := range filepath.SplitList(DefaultPath(runtime.GOOS)) {
			if n := len(slices.DeleteFunc(slices.Clone(path), func(d string) bool { return d != dir })); n != 1 {
				t.Errorf("%q: %s is %d times in %q", given, dir, n, path)
			}
		}
	}
}

func TestARowWithACellTooManyOrTooFewDoesNotStart(t *testing.T) {
	for item, starts := range map[string]bool{"1,2": true, `"1,5",2`: true, "1": false, "1,2,3": false} {
		s := &Request{Stage: task.StageSpec{Columns: []string{"start", "end"}}, Item: item}
		if _, err := s.checkedEnvironment(); (err == nil) != starts {
			t.Errorf("%s: %v", item, err)
		}
	}
}
