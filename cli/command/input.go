package command

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/term"
)

// Input is what a command reads: standard input, and files that are named from the directory in which it was called.
//
// A read may block for ever on a terminal, a pipe that nobody writes to, a device. So each read ends with its context (Ctrl-C, --timeout)
// and has a limit. An interrupted read is abandoned until the program exits.
type Input struct {
	Stdin  io.Reader
	TTY    bool                                  // standard input is a terminal
	Dir    string                                // "" = unknown
	Secret func(context.Context) ([]byte, error) // reads a line from the terminal without showing it
}

func (in *Input) reader(ctx context.Context) io.Reader { return &interruptibleReader{ctx, in.Stdin} }

// Line reads a line of standard input.
func (in *Input) Line(ctx context.Context) string {
	line, _ := bufio.NewReader(io.LimitReader(in.reader(ctx), MaxSecret)).ReadString('\n')
	return strings.TrimSpace(line)
}

// Path makes a name absolute.
func (in *Input) Path(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(in.Dir, name)
}

// ErrDirectory is returned for a directory that was named as a file.
var ErrDirectory = errors.New("is a directory")

// Read reads the beginning of a file, or of standard input for "-".
func (in *Input) Read(ctx context.Context, name string, limit int64) ([]byte, error) {
	if name == "-" {
		return io.ReadAll(io.LimitReader(in.reader(ctx), limit))
	}
	file := in.Path(name)
	return unlessOver(ctx, func() ([]byte, error) {
		f, err := os.Open(file)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		if info, err := f.Stat(); err == nil && info.IsDir() {
			return nil, &fs.PathError{Op: "read", Path: file, Err: ErrDirectory}
		}
		return io.ReadAll(io.LimitReader(f, limit))
	})
}

// MaxSecret limits the length of a token or passphrase that is read.
const MaxSecret = 4096

// SecretFile reads a file with one line in it.
func (in *Input) SecretFile(ctx context.Context, name string) ([]byte, error) {
	text, err := in.Read(ctx, name, MaxSecret+1)
	if err == nil && len(text) > MaxSecret {
		err = fmt.Errorf("%s is larger than %d KiB", name, MaxSecret>>10)
	}
	return text, err
}

// Whole reads a regular file of any size.
func (in *Input) Whole(ctx context.Context, name string) ([]byte, error) {
	if info, err := os.Stat(in.Path(name)); err == nil && !info.IsDir() && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", name)
	}
	return in.Read(ctx, name, math.MaxInt64)
}

// interruptibleReader reads until its context ends.
type interruptibleReader struct {
	ctx context.Context
	r   io.Reader
}

func (r *interruptibleReader) Read(p []byte) (int, error) {
	text, err := unlessOver(r.ctx, func() ([]byte, error) {
		own := make([]byte, len(p)) // the caller may use p again after ctx has ended
		n, err := r.r.Read(own)
		return own[:n], err
	})
	return copy(p, text), err
}

// unlessOver calls read and waits for it, but no longer than ctx lasts.
func unlessOver(ctx context.Context, read func() ([]byte, error)) ([]byte, error) {
	type result struct {
		text []byte
		err  error
	}
	done := make(chan result, 1)
	go func() {
		text, err := read()
		done <- result{text, err}
	}()
	select {
	case r := <-done:
		return r.text, r.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// ReadSecret reads a line from the terminal without showing it. After an interruption the terminal shows again what is typed.
func ReadSecret(ctx context.Context) ([]byte, error) {
	fd := int(os.Stdin.Fd())
	before, err := term.GetState(fd)
	if err != nil {
		return nil, err
	}
	text, err := unlessOver(ctx, func() ([]byte, error) { return term.ReadPassword(fd) })
	if ctx.Err() != nil {
		_ = term.Restore(fd, before)
	}
	return text, err
}
