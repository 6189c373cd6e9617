package video

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task/system/fileop"
	"lanjobs/task/text/wording"
)

// Workspace is the folder in which one machine works on one video.
type Workspace struct {
	Dir      string // a plain path with slashes, in which ffmpeg sees no pattern or protocol
	Machine  string // its name, for messages
	Say      func(line string)
	Progress func(frames, total int)
}

func (w *Workspace) file(name string) string { return path.Join(w.Dir, name) }

// Original returns the path at which each step expects the video. Every system can store that name.
func (w *Workspace) Original() string { return w.file("original") }

// Result returns the path of the file that Join makes.
func (w *Workspace) Result() string { return w.file("result") }

// Take moves a video into the workspace.
func (w *Workspace) Take(file string) error {
	if err := os.MkdirAll(w.Dir, 0o777); err != nil {
		return err
	}
	return fileop.Rename(file, w.Original())
}

// Copy puts a copy of a video into the workspace, and leaves the original where it is.
func (w *Workspace) Copy(file string) error {
	if err := os.MkdirAll(w.Dir, 0o777); err != nil {
		return err
	}
	from, err := os.Open(file)
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := os.CreateTemp(w.Dir, "copy")
	if err != nil {
		return err
	}
	defer fileop.Remove(to.Name()) // it is gone after Take
	_, err = io.Copy(to, from)
	if err = errors.Join(err, to.Close()); err != nil {
		return err
	}
	return w.Take(to.Name())
}

// words formats options and splits them at spaces. It is not for text from a user or a file.
func words(format string, args ...any) []string { return strings.Fields(fmt.Sprintf(format, args...)) }

// lookFar is needed because TV recordings show some of their streams late.
var lookFar = words("-probesize 50M -analyzeduration 30M")

// input returns the options that open the original.
func (w *Workspace) input() []string { return slices.Concat(lookFar, []string{"-i", w.Original()}) }

// ffmpeg runs ffmpeg, and returns its messages.
func (w *Workspace) ffmpeg(ctx context.Context, options ...[]string) (string, error) {
	return run(ctx, "ffmpeg", slices.Concat(words("-nostdin -hide_banner -v error -y"), slices.Concat(options...)), func(string) {})
}

// ffmpegWithProgress is like ffmpeg, and reports how many of total frames are done.
func (w *Workspace) ffmpegWithProgress(ctx context.Context, total int, options ...[]string) (string, error) {
	return run(ctx, "ffmpeg", slices.Concat(words("-nostdin -v error -y -progress pipe:1"), slices.Concat(options...)), func(line string) {
		if done, err := strconv.Atoi(strings.TrimPrefix(line, "frame=")); err == nil && total > 0 {
			w.Progress(min(done, total), total)
		}
	})
}

func (w *Workspace) cannot(what string, err error) error {
	return fmt.Errorf("ffmpeg on %s cannot %s: %w", w.Machine, what, err)
}

// failure is the error of a program that has run and has ended by itself. Its text is the program's last messages.
type failure string

func (f failure) Error() string { return string(f) }

// isFailure tells a program's "no" from an error such as a kill, which says nothing about the video.
func isFailure(err error) bool {
	_, is := errors.AsType[failure](err)
	return is
}

// run runs a program, passes on each line of its output, and returns its messages.
func run(ctx context.Context, program string, args []string, each func(line string)) (string, error) {
	var messages bytes.Buffer
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env, cmd.Stderr = append(os.Environ(), "SVT_LOG=1", "AV_LOG_FORCE_NOCOLOR=1"), &messages
	out, err := cmd.StdoutPipe()
	if err != nil {
		return "", err
	}
	if err := start(cmd); err != nil {
		return "", err
	}
	for r := bufio.NewReader(out); err == nil; {
		var line string
		if line, err = r.ReadString('\n'); line != "" {
			each(strings.TrimRight(line, "\r\n"))
		}
	}
	if ended := cmd.Wait(); err == io.EOF {
		err = ended
	}
	text := strings.TrimSpace(strings.ReplaceAll(messages.String(), "\r", ""))
	if err == nil || ctx.Err() != nil {
		return text, ctx.Err()
	}
	last := lastLines(strings.Split(text, "\n"))
	machineIsAtFault := text == "" || cmd.ProcessState.ExitCode() == 127 || strings.Contains(text, "No space left")
	if machineIsAtFault || !cmd.ProcessState.Exited() {
		return text, fmt.Errorf("%s: %w %s", program, err, last)
	}
	return text, failure(last)
}

// output runs a program, and returns what it prints.
func output(ctx context.Context, program string, args ...[]string) (string, error) {
	var text strings.Builder
	_, err := run(ctx, program, slices.Concat(words("-v error"), slices.Concat(args...)), func(line string) { text.WriteString(line + "\n") })
	return text.String(), err
}

func lastLines(lines []string) string { return strings.Join(lines[max(len(lines)-8, 0):], "\n") }

// firstLines shortens the messages of a program.
func firstLines(messages string) string {
	return wording.FirstFew(strings.Split(messages, "\n"), 5, "\n")
}
