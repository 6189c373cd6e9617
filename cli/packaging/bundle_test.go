package main

import (
	"archive/tar"
	"archive/zip"
	"compress/gzip"
	"errors"
	"io"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestArchivesKeepNamesModesAndContents(t *testing.T) {
	b := &bundle{date: time.Unix(1798247791, 0), files: []file{{"lanjobs", 0o755, []byte("program")}, {"completions/_lanjobs", 0o644, []byte("script")}}}
	path := filepath.Join(t.TempDir(), "archive")
	if err := errors.Join(b.writeTar(path+".tar.gz"), b.writeZip(path+".zip")); err != nil {
		t.Fatal(err)
	}
	var inTar, inZip []file
	unpacked, err := gzip.NewReader(strings.NewReader(read(t, path+".tar.gz")))
	if err != nil {
		t.Fatal(err)
	}
	r := tar.NewReader(unpacked)
	for h, err := r.Next(); err == nil; h, err = r.Next() {
		content, _ := io.ReadAll(r)
		inTar = append(inTar, file{h.Name, h.FileInfo().Mode(), content})
	}
	z, err := zip.OpenReader(path + ".zip")
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	for _, f := range z.File {
		entry, err := f.Open()
		if err != nil {
			t.Fatal(err)
		}
		content, _ := io.ReadAll(entry)
		inZip = append(inZip, file{f.Name, f.Mode(), content})
	}
	if !reflect.DeepEqual(inTar, b.files) || !reflect.DeepEqual(inZip, b.files) {
		t.Errorf("tar has %v, zip has %v, want %v", inTar, inZip, b.files)
	}
}
