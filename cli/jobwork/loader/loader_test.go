package loader

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"testing"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/system/sysclock"
)

// hungShare gets a Ctrl-C when it is asked, and answers only when the test has ended.
type hungShare struct {
	interrupt context.CancelCauseFunc
	ended     <-chan struct{}
}

func (h hungShare) Open(string) (fs.File, error) {
	h.interrupt(exit.ErrInterrupted)
	<-h.ended
	return nil, fs.ErrNotExist
}

func TestCtrlCEndsTheSearchForFilesOnAShareThatHangs(t *testing.T) {
	ctx, interrupt := context.WithCancelCause(context.Background())
	share := hungShare{interrupt, t.Context().Done()}
	file := File{Name: "job.yaml", Dir: t.TempDir(), Text: []byte("name: j\nrun: x\nfiles: [a]\n")}
	file.Adjust = func(o *jobfile.Options) { o.FS = func(string) fs.FS { return share } }
	l := &Loader{Call: &command.Call{Clock: sysclock.New(), Input: &command.Input{}, Machine: &client.Machine{Getenv: os.Getenv}}}
	if _, _, err := l.LoadAll(ctx, &Operands{Files: []File{file}}); !errors.Is(err, exit.ErrInterrupted) {
		t.Errorf("got %v", err)
	}
}
