package datadir

import (
	"bytes"
	"encoding/binary"
	"io"
	"io/fs"
	"slices"
	"unicode/utf8"

	"lanjobs/task/text/lazy"
)

// test recognises a file of lanjobs by its first bytes.
type test func(head []byte) bool

// headSize is how many bytes a test gets.
const headSize = 4 << 10

// accepts reports whether a regular file may be ours. A power cut can leave any new file empty or full of zeros. A file that cannot be read
// passes, because whoever needs it reports that with better advice.
func (t test) accepts(dir fs.FS, name string) bool {
	head, err := readHead(dir, name)
	return t == nil || err != nil || isBlank(head) || t(head)
}

func readHead(dir fs.FS, name string) ([]byte, error) {
	f, err := dir.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, headSize))
}

func beginsWith(starts ...string) test {
	return func(head []byte) bool {
		return slices.ContainsFunc(starts, func(start string) bool { return bytes.HasPrefix(head, []byte(start)) })
	}
}

func matches(expression string) test {
	compiled := lazy.Regexp(expression)
	return func(head []byte) bool { return compiled().Match(head) }
}

func isBlank(head []byte) bool { return len(bytes.Trim(head, "\x00")) == 0 }

// isNoText recognises random bytes.
func isNoText(head []byte) bool {
	const cutCharacter = utf8.UTFMax - 1 // the head may end within a character
	return len(head)-len(bytes.ToValidUTF8(head, nil)) > cutCharacter
}

// isBolt recognises a bbolt database by the magic number behind the header of its first page.
func isBolt(head []byte) bool {
	const pageHeader, magic = 16, 0xED0CDAED
	return len(head) >= pageHeader+4 && binary.NativeEndian.Uint32(head[pageHeader:]) == magic
}

var (
	isKey     = beginsWith("-----BEGIN PRIVATE KEY-----")
	isProgram = beginsWith("\x7fELF", "MZ", "\xcf\xfa\xed\xfe") // for Linux, Windows and macOS
	// isLog recognises a line of the node's log in either format, a message of a command, and a crash report of Go.
	isLog = matches(`(?m)^\x00*(time=\S+ level=|\{"time":"[^"]*","level":|lanjobs: |nohup: |panic: |fatal error: |goroutine \d+ )|lanjobs [a-z]+ `)
)
