package container

import (
	"maps"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"lanjobs/task/folders/replaced"
	"lanjobs/task/runner/container/podmantest"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/text/names"
)

func TestMovedOriginalIsKeptAndOtherFilesAreNamed(t *testing.T) {
	type files = map[string]string
	const packed = "binary content"
	for _, c := range []struct {
		script, items string
		kept          files
		unmounted     string
	}{
		{"mv a ../done", "a", files{"a": "A"}, ""},
		{"cp a ../done; rm a", "a", files{"a": "A"}, ""},
		{"mkdir ../done; mv a b ../done", "a b", files{"a": "A", "b": "B"}, ""},
		{"mkdir ../done; mv a b ../done", "a", files{"a": "A", "done/b": "B"}, ""},
		{"mv a ../done; mv b ../done", "a b", files{"done": "B"}, ""},
		{"mv sub/c ../done; rmdir sub", "sub/c", files{"sub/c": "CC"}, ""},
		{"mv sub ../done", "sub", files{"done/c": "CC"}, ""},
		{"mv sub/c ../../top", "", files{"top": "CC"}, ""},
		{"cat a a >../a; rm a", "a", files{"a": "AA"}, ""},
		{"cat a >../scratch; gzip a", "a", nil, "/scans/scratch"},
		{"cp a ..; mkdir out; mv a out", "a", nil, "/scans/a"},
		{"gzip -k a; mv a ../done", "a", files{"a": "A"}, ""},
		{"touch -t 199901010000 a.gz; cp a ../done; rm a", "a", files{"a": "A"}, ""},
		{"cp -p b sub/a; cp a ../done; rm a", "a", files{"a": "A"}, ""},
		{"cat a >../scratch; gzip a; touch a.gz", "a", nil, "/scans/scratch"}, // as the gzip of BusyBox does
		{"tar cf ../all a b; rm a b", "", files{"all": packed}, ""},
		{"gzip <a >../done; rm a", "a", files{"done": packed}, ""},
		{"tar cf ../all a; gzip a", "a", nil, "/scans/all"},
		{"cp -p a ../copy", "a", nil, "/scans/copy"},
		{"mkdir ../build; echo scratch >../build/part; rm a", "a", nil, "/scans/build/part"},
		{"mkdir ../.cache ../empty; cp a ../.cache; ln -s new ../link; mv a sub", "a", nil, ""},
		{"mv a ../mounted", "a", nil, ""},
		{"cp a ../.part; cp -p a ../.copy; mv a ../mounted", "a", nil, ""},
		{"cd ../mounted; cp m ../scratch; rm m", "", nil, "/scans/scratch"},
		{"cd ../mounted; mv m ../.scratch", "", nil, ""},
		{"cp -p b ../copy; tar cf ../all a; rm ../mounted/m", "", nil, "/scans/all"},
		{"touch " + replaced.DirName + "; mv a ../done", "a", nil, "/scans/done"},
	} {
		s, top := surveyOfScans(t, c.items)
		workdir := s.workdir
		shellIn(t, workdir, c.script)
		left := s.rescue()

		kept := files{}
		walkFiles(workdir+"/"+replaced.DirName+"/2020-01-02", ".", func(f leftFile) bool {
			content, _ := os.ReadFile(f.path)
			kept[f.relative] = string(content)
			if strings.Contains(string(content), "\x00") {
				kept[f.relative] = packed
			}
			return true
		})
		namesKept := (left.rescued != "") == (len(c.kept) > 0)
		if !maps.Equal(kept, c.kept) || !namesKept || strings.TrimPrefix(left.unmounted, top) != c.unmounted {
			t.Errorf("%s, with the items %q: kept %v, and %+v; want %v and %q", c.script, c.items, kept, left, c.kept, c.unmounted)
		}
	}
}

// surveyOfScans surveys a workdir with the files a, b and sub/c, and the job's folder ../mounted with m and n.
// top stands for the root of its container.
func surveyOfScans(t *testing.T, items string) (s *survey, top string) {
	top = shellIn(t, t.TempDir(), "mkdir -p scans/new/sub scans/mounted usr/local; echo old >scans/of-image; pwd -P")
	workdir := top + "/scans/new"
	shellIn(t, workdir, "printf A >a; printf B >b; printf CC >sub/c; touch -t 200101010000 a b sub/c")
	shellIn(t, top+"/scans/mounted", "printf MMM >m; printf NNNN >n; touch -t 200101010000 m n")
	mounted := mountPoints{workdir, top + "/scans/mounted"}
	s = &survey{
		folders:   listUnmounted(mounted, mounted),
		originals: listOriginals(workdir, strings.Fields(items), mounted.cover),
		workdir:   workdir,
		private:   top,
		began:     time.Date(2020, 1, 2, 0, 0, 0, 0, time.UTC),
		root:      top,
		mounted:   mounted,
		lasting:   mounted,
	}
	maps.DeleteFunc(s.folders, func(dir string, _ []string) bool { return !names.IsWithin(dir, top) }) // other tests write there
	s.watch()
	return s, top
}

// BenchmarkSurvey compares what init does for each task in a crowded workdir with the shortest life of a container.
func BenchmarkSurvey(b *testing.B) {
	busybox, _ := exec.LookPath("busybox") // New skips the benchmark without it
	podman := podmantest.New(b, busybox, "")
	program := &preflight.Program{Dir: b.TempDir(), Args: []string{"gzip", "1"}}
	shellIn(b, program.Dir, "seq 5000 | xargs touch")
	c := &Command{Request: &preflight.Request{}, JobFolders: []string{program.Dir}, Private: []string{b.TempDir()}}
	var surveys, containers time.Duration
	for b.Loop() {
		began := time.Now()
		takeSurvey(c, program, began).rescue()
		surveys += time.Since(began)
		began = time.Now()
		podman.Must("run", "--rm", "--entrypoint=/bin/true", podmantest.Image)
		containers += time.Since(began)
	}
	b.ReportMetric(100*surveys.Seconds()/containers.Seconds(), "%-of-a-container")
}

func shellIn(t testing.TB, dir, script string) string {
	t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}
