package transport

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func fileWith(content []byte) task.File {
	return task.File{Size: int64(len(content)), Sum: task.Sum(fmt.Sprintf("%x", sha256.Sum256(content)))}
}

func TestBackupHoldsOnlyWholeFilesAndNoticesDamage(t *testing.T) {
	tier.Slow(t)
	passphrase := []byte("four words make one")
	state := []byte(`{"format":1,"cluster_id":"c1"}` + "\nstate")
	large, small := bytes.Repeat([]byte("weights "), maxRecord/4+1), []byte("a small secret")
	var file bytes.Buffer
	w, err := NewBackupWriter(&file, state, passphrase)
	if err != nil {
		t.Fatal(err)
	}
	stateEnd := file.Len()
	for _, c := range []struct {
		file, source []byte
		isHeld       bool
	}{{large, large, true}, {[]byte("cut off"), []byte("cut"), false}, {[]byte("right"), []byte("wrong"), false}, {small, small, true}} {
		if got := w.Add(fileWith(c.file), bytes.NewReader(c.source)); got != c.isHeld {
			t.Errorf("a file of %d bytes is held: %v, want %v", len(c.file), got, c.isHeld)
		}
	}
	if err := w.Close(); err != nil || bytes.Contains(file.Bytes(), small) {
		t.Fatalf("the backup has failed, or shows a file: %v", err)
	}
	sealed, err := ReadBackup(bytes.NewReader(file.Bytes()))
	if err != nil || !sealed.head.HasFiles() {
		t.Fatalf("it is not read as a backup with files: %v", err)
	}
	backup, err := sealed.Open(passphrase)
	if err != nil || !bytes.Equal(backup.State, state) {
		t.Fatalf("the state has not come back: %v", err)
	}
	records := backup.files.recordCipher
	read := map[task.Sum][]byte{}
	eachFile := func(part []byte) (map[task.Sum]bool, error) {
		backup.files = &recordReader{recordCipher: records, from: bytes.NewReader(part)}
		return backup.EachFile(func(f task.File, content io.Reader) (err error) {
			read[f.Sum], err = io.ReadAll(content)
			return err
		})
	}
	part := file.Bytes()[stateEnd:]
	held, err := eachFile(part)
	want := map[task.Sum]bool{fileWith(large).Sum: true, fileWith(small).Sum: true}
	if err != nil || !maps.Equal(held, want) || !bytes.Equal(read[fileWith(large).Sum], large) {
		t.Fatalf("it holds %v, want %v: %v", held, want, err)
	}
	altered := bytes.Clone(part)
	altered[len(part)/2] ^= 1
	emptyRecord := 4 + records.seal.Overhead()
	for name, bad := range map[string][]byte{"altered": altered, "without files": nil, "cut in a file": part[:len(part)/2], "without its end": part[:len(part)-emptyRecord]} {
		if _, err := eachFile(bad); !errors.Is(err, task.ErrInvalid) {
			t.Errorf("%s: got %v, want damage", name, err)
		}
	}
}
