package follow

import (
	"os"
	"testing"
)

func TestClosedPipeIsToldFromOtherWriteErrors(t *testing.T) {
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	reader.Close()
	if _, err := (DataWriter{Out: writer}).Write([]byte("a")); !IsClosedPipe(err) {
		t.Errorf("a pipe without a reader: got the error %v, want a closed pipe", err)
	}
	writer.Close()
	if _, err := (DataWriter{Out: writer}).Write([]byte("a")); IsClosedPipe(err) {
		t.Errorf("a closed file: got a closed pipe for the error %v, want another failure", err)
	}
}
