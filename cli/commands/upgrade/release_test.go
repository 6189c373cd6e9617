package upgrade

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"lanjobs/node"
	"lanjobs/task"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/task/text/plaintext"
)

const here = runtime.GOOS + "/" + runtime.GOARCH

// standIn builds a small program that passes for lanjobs. It cannot be asked for its version.
func standIn(t *testing.T, flags ...string) []byte {
	t.Helper()
	systemtest.NeedPrograms(t, "go")
	file := filepath.Join(t.TempDir(), "lanjobs")
	cmd := exec.Command("go", append([]string{"build", "-buildvcs=false", "-o", file}, flags...)...)
	cmd.Dir = "../../tests/e2e/testdata/badprogram"
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// Only the slow tests build the stand-in, so they would fail long after the change that has raised the level.
func TestStandInHasTodaysLevel(t *testing.T) {
	const file = "../../tests/e2e/testdata/badprogram/main.go"
	source, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	mark := fmt.Sprintf(`the level of this lanjobs:\x%02x`, node.Level)
	if !bytes.Contains(source, []byte(mark)) {
		t.Errorf("raise the level in %s to %d", file, node.Level)
	}
}

func tarOf(name string, content []byte) []byte {
	var out bytes.Buffer
	packed, _ := gzip.NewWriterLevel(&out, gzip.NoCompression)
	w := tar.NewWriter(packed)
	_ = w.WriteHeader(&tar.Header{Name: name, Size: int64(len(content))})
	_, _ = w.Write(content)
	_, _ = w.Close(), packed.Close()
	return out.Bytes()
}

func zipOf(name string, content []byte) []byte {
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	entry, _ := w.CreateHeader(&zip.FileHeader{Name: name})
	_, _ = entry.Write(content)
	_ = w.Close()
	return out.Bytes()
}

func TestWhatAPersonMayName(t *testing.T) {
	tier.Long(t)
	stamped := standIn(t, "-trimpath=false", "-ldflags", "-s -X main.version=1.2.0 -X main.fault=mute")
	trimmed := standIn(t, "-trimpath", "-ldflags", "-s -X main.version=1.2.0")
	archive, name := tarOf("./lanjobs", stamped), "lanjobs_1.2.0_"+strings.Replace(here, "/", "_", 1)
	tgz, sums := name+".tar.gz", fmt.Sprintf("%s  %s.tar.gz\n", sumOf(archive), name)
	type files map[string][]byte
	for _, c := range []struct {
		name    string
		files   files
		operand string
		refusal string
	}{
		{"the folder of make dist", files{tgz: archive, "lanjobs_1.2.0_plan9_arm.tar.gz": nil, name + ".deb": nil,
			sumsName: []byte(sums + string(sumOf(nil)) + " *lanjobs_1.2.0_plan9_arm.tar.gz")}, ".", ""},
		{"sums that Windows has saved", files{tgz: archive, sumsName: plaintext.UTF16(strings.ToUpper(sums[:64]) + sums[64:len(sums)-1] + "\r\n")}, ".", ""},
		{"a renamed zip file", files{"new.zip": zipOf("x/lanjobs.exe", stamped)}, "new.zip", ""},
		{"a folder with a program", files{"lanjobs": stamped}, ".", ""},
		{"a version only in the name", files{tgz: tarOf("lanjobs", trimmed)}, tgz, ""},
		{"a version that must be asked for", files{"new": trimmed}, "new", ""},

		{"nothing", nil, "dist", "does not exist"},
		{"an empty folder", nil, ".", "has no lanjobs_VERSION"},
		{"a wrong sum", files{tgz: append(archive[:len(archive):len(archive)], 0), sumsName: []byte(sums)}, tgz, tgz + " does not have the checksum"},
		{"an unlisted archive", files{tgz: archive, sumsName: []byte("\n")}, ".", tgz + " is not listed"},
		{"other sums", files{tgz: archive, sumsName: []byte("\nMD5 (x) = 1")}, ".", sumsName + ":2:"},
		{"a cut archive", files{tgz: archive[:len(archive)-3]}, ".", "cannot be unpacked"},
		{"another archive", files{"x.tar.gz": tarOf("README", nil)}, "x.tar.gz", "has no file lanjobs"},
		{"another program", files{"lanjobs": []byte("#!/bin/sh\n")}, ".", "is not lanjobs"},
		{"a package", files{name + ".rpm": nil}, name + ".rpm", "is a package"},
		{"another system", files{"lanjobs_1.2.0_plan9_arm.tar.gz": archive}, ".", "holds a program for " + here},
		{"another version", files{strings.Replace(tgz, "1.2.0", "1.3.0", 1): archive}, ".", "holds version 1.2.0"},
		{"two versions", files{tgz: archive, "lanjobs_1.1.0_plan9_arm.tar.gz": nil}, ".", "two versions"},
		{"two builds", files{tgz: archive, name + ".zip": zipOf("lanjobs", trimmed)}, ".", "are both for " + here},
		{"an early release", files{"old": bytes.ReplaceAll(stamped, []byte("the level of"), []byte("the LEVEL of"))}, "old", "is older than lanjobs upgrade"},
	} {
		dir := t.TempDir()
		for name, content := range c.files {
			if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		r := &release{dir: t.TempDir(), clock: sysclock.New()}
		sources, err := findSources([]string{filepath.Join(dir, c.operand)}, []string{here})
		for _, s := range sources {
			err = errors.Join(err, r.add(t.Context(), s))
		}
		switch b := r.body; {
		case c.refusal != "" && (!errors.Is(err, task.ErrInvalid) || !strings.Contains(err.Error(), c.refusal)):
			t.Errorf("%s: %v, want %q", c.name, err, c.refusal)
		case c.refusal == "" && (err != nil || b.Version != "1.2.0" || b.Level != node.Level || len(b.Programs) != 1 || b.Programs[0].System != here):
			t.Errorf("%s: %v, %+v", c.name, err, b)
		}
	}
}
