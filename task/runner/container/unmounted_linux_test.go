package container

import (
	"maps"
	"os/exec"
	"strings"
	"testing"

	"lanjobs/task/text/names"
)

func TestFileOutsideTheMountsIsNamed(t *testing.T) {
	for script, want := range map[string]string{
		"mv a ../done":                        "/scans/done",
		"mv a ../../top":                      "/top",
		"mkdir ../build; cp a ../build/part":  "/scans/build/part",
		"mv a ../mounted; cp ../of-image b":   "",
		"mkdir ../empty; ln -s new ../link":   "",
		"mkdir ../.cache; cp a ../.cache":     "",
		"mkdir ../build; cp a ../build/.lock": "",
	} {
		top := shellIn(t, t.TempDir(), "mkdir -p scans/new scans/mounted; touch scans/of-image scans/new/a; pwd -P")
		mounted := mountPoints{top + "/scans/new", top + "/scans/mounted"}
		folders := listUnmounted(mounted, mounted)
		maps.DeleteFunc(folders, func(dir string, _ []string) bool { return !names.IsWithin(dir, top) }) // other tests write there
		shellIn(t, mounted[0], script)
		_, lost := folders.salvage(&originals{}, top)
		if got := strings.TrimPrefix(lost, top); got != want {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
}

func shellIn(t *testing.T, dir, script string) string {
	t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}
