package transport

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func openState(file, passphrase []byte) ([]byte, error) {
	sealed, err := ReadBackup(bytes.NewReader(file))
	if err != nil {
		return nil, err
	}
	backup, err := sealed.Open(passphrase)
	if err != nil {
		return nil, err
	}
	return backup.State, nil
}

func TestABackupFileOpensWithItsPassphraseOnly(t *testing.T) {
	tier.Slow(t)
	plain := []byte(`{"format":1,"cluster":"home","cluster_id":"c1","index":7,"seeds":["10.0.0.1:7420"],"version":"0.1.0"}` + "\nthe state, with a PRIVATE KEY")
	file, err := SealBackup(plain, []byte("four words make one"))
	if err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(file, []byte("PRIVATE KEY")) || bytes.Contains(file, []byte("10.0.0.1")) {
		t.Error("the file shows what is sealed")
	}
	head, err := ReadBackupHead(bytes.NewReader(file))
	if err != nil || head.Cluster != "home" || head.Index != 7 {
		t.Fatalf("%+v, %v", head, err)
	}
	got, err := openState(file, []byte("four words make one"))
	if err != nil || !bytes.Equal(got, plain) {
		t.Fatalf("%q, %v", got, err)
	}
	if _, err := openState(file, []byte("four words make two")); !errors.Is(err, ErrPassphrase) {
		t.Errorf("another passphrase: %v", err)
	}
	again, err := SealBackup(plain, []byte("four words make one"))
	if err != nil || bytes.Equal(again, file) {
		t.Error("salt and nonce repeat")
	}
	// An altered or truncated backup fails to open, without a panic. Each try takes half a second, so only a few positions are tested.
	for _, at := range []int{0, len(backupMagic), len(backupMagic) + 3, len(backupMagic) + 30, len(file) - 1} {
		bad := bytes.Clone(file)
		bad[at] ^= 1
		if got, err := openState(bad, []byte("four words make one")); err == nil {
			t.Errorf("a file altered at %d opens as %q", at, got)
		}
	}
	for _, n := range []int{0, 10, len(backupMagic) + 2, len(backupMagic) + 40, len(file) - 1} {
		if _, err := openState(file[:n], []byte("four words make one")); err == nil {
			t.Errorf("a file cut at %d opens", n)
		}
	}
}

func TestNewerBackupFormatIsRefused(t *testing.T) {
	tier.Slow(t)
	plain := []byte(`{"format":1,"cluster":"home","cluster_id":"c1","version":"9.9.9"}` + "\nstate")
	file, err := SealBackup(plain, []byte("four words make one"))
	if err != nil {
		t.Fatal(err)
	}
	later := bytes.Replace(file, []byte(`"format":1`), []byte(`"format":3`), 1)
	if _, err := ReadBackupHead(bytes.NewReader(later)); !errors.Is(err, task.ErrConflict) || !strings.Contains(err.Error(), "9.9.9") {
		t.Errorf("%v", err)
	}
	if _, err := SealBackup(plain, []byte("short")); !errors.Is(err, task.ErrInvalid) {
		t.Errorf("a short passphrase: %v", err)
	}
	if _, _, err := SplitBackup([]byte("no head")); !errors.Is(err, task.ErrInvalid) {
		t.Errorf("no head: %v", err)
	}
}

// A wrong file may be larger than the memory, so only its beginning is read.
func TestWrongFileIsRefusedByItsBeginning(t *testing.T) {
	tier.Slow(t)
	wrong := bytes.NewReader(make([]byte, 1<<20))
	if _, err := ReadBackup(wrong); !errors.Is(err, task.ErrInvalid) || wrong.Size()-int64(wrong.Len()) > 2*maxBackupHead {
		t.Errorf("%d bytes are left: %v", wrong.Len(), err)
	}
	file, err := SealBackup(append([]byte(`{"cluster_id":"c1"}`+"\n"), make([]byte, 1<<20)...), []byte("four words make one"))
	if err != nil {
		t.Fatal(err)
	}
	if read, err := ReadBackup(bytes.NewReader(file)); err != nil || len(read.beginning)+len(read.state) != len(file) {
		t.Errorf("not all %d bytes were read: %v", len(file), err)
	}
}
