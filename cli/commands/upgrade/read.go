package upgrade

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"debug/buildinfo"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"

	"lanjobs/node"
	"lanjobs/node/machine/upgrade"
	"lanjobs/task"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
)

// levelMark is text in every program whose last byte is the program's level. So the level of a program for another system can be read.
var levelMark = "\x00the level of this lanjobs:" + string(rune(node.Level))

var versionFlag = lazy.Regexp(`-X[ =]['"]?main\.version=([^\s'"]+)`)

// program is a program with what its bytes say about it. Its version is empty if Go has not recorded the linker's flags, and its level is
// 0 if it is older than lanjobs upgrade.
type program struct {
	upgrade.About
	content []byte
}

func sumOf(data []byte) task.Sum {
	sum := sha256.Sum256(data)
	return task.Sum(hex.EncodeToString(sum[:]))
}

// read checks a source and returns its program. It runs nothing.
func (s source) read() (*program, error) {
	again := "Copy the file again, or build all again: " + paste.Command("make dist")
	if ext := filepath.Ext(s.path); ext == ".deb" || ext == ".rpm" {
		return nil, refusef("Name its folder, or the .tar.gz beside it.", "%s is a package", s.path)
	}
	data, err := readFile(s.path)
	if err != nil {
		return nil, err
	}
	if s.sum != "" && sumOf(data) != s.sum {
		return nil, refusef(again, "%s does not have the checksum that %s gives", s.path, sumsName)
	}
	if data, err = unpack(data); err != nil {
		return nil, refusef(again, "%s cannot be unpacked: %v", s.path, err)
	}
	p := describe(data)
	switch {
	case p == nil:
		return nil, refusef("Name the folder that make dist writes, an archive from it, or a program.", "%s is not lanjobs", s.path)
	case s.system != "" && s.system != p.System():
		return nil, refusef(again, "%s holds a program for %s", s.path, p.System())
	case s.version != "" && p.Version != "" && s.version != p.Version:
		return nil, refusef(again, "%s holds version %s", s.path, p.Version)
	}
	p.Version = cmp.Or(p.Version, s.version)
	return p, nil
}

// describe reads what Go has recorded in a program. It returns nil if the program is not lanjobs.
func describe(content []byte) *program {
	info, err := buildinfo.Read(bytes.NewReader(content))
	if err != nil || info.Path != "lanjobs" {
		return nil
	}
	p := &program{content: content}
	for _, s := range info.Settings {
		switch s.Key {
		case "GOOS":
			p.OS = s.Value
		case "GOARCH":
			p.Arch = s.Value
		case "-ldflags":
			for _, m := range versionFlag().FindAllStringSubmatch(s.Value, -1) { // the last one counts
				p.Version = m[1]
			}
		}
	}
	if _, rest, found := bytes.Cut(content, []byte(levelMark[:len(levelMark)-1])); found && len(rest) > 0 {
		p.Level = int(rest[0])
	}
	return p
}

func readFile(name string) ([]byte, error) {
	if info, err := os.Stat(name); err == nil && (!info.Mode().IsRegular() || info.Size() > task.MaxProgramSize) {
		return nil, refusef("", "%s is not an ordinary file of up to %s", name, task.Bytes(task.MaxProgramSize))
	}
	return os.ReadFile(name)
}

var errNoProgram = errors.New("it has no file lanjobs or lanjobs.exe")

// unpack returns the program in a .tar.gz or .zip archive. It returns other data unchanged.
func unpack(data []byte) ([]byte, error) {
	switch {
	case bytes.HasPrefix(data, []byte("\x1f\x8b")):
		return fromTar(data)
	case bytes.HasPrefix(data, []byte("PK")):
		return fromZip(data)
	}
	return data, nil
}

func fromTar(data []byte) (content []byte, err error) {
	unzipped, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	limited := io.LimitReader(unzipped, task.MaxProgramSize)
	for files := tar.NewReader(limited); content == nil; {
		header, err := files.Next()
		if err == io.EOF {
			return nil, errNoProgram
		}
		if err == nil && header.Typeflag == tar.TypeReg && isProgramName(path.Base(header.Name)) {
			content, err = readProgram(files, header.Size)
		}
		if err != nil {
			return nil, err
		}
	}
	_, err = io.Copy(io.Discard, limited) // gzip compares its checksum at the end
	return content, err
}

func fromZip(data []byte) ([]byte, error) {
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, err
	}
	for _, f := range archive.File {
		if f.Mode().IsRegular() && isProgramName(path.Base(f.Name)) {
			from, err := f.Open()
			if err != nil {
				return nil, err
			}
			defer from.Close()
			return readProgram(from, f.FileInfo().Size())
		}
	}
	return nil, errNoProgram
}

func readProgram(from io.Reader, size int64) ([]byte, error) {
	if size < 0 || size > task.MaxProgramSize {
		return nil, fmt.Errorf("its program has more than %s", task.Bytes(task.MaxProgramSize))
	}
	return io.ReadAll(from)
}
