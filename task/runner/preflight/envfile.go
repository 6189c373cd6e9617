package preflight

import (
	"fmt"
	"path/filepath"
	"strings"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/text/names"
	"lanjobs/task/text/plaintext"
)

func (s *Request) readEnvFile(path string) ([]byte, error) {
	if data, given := s.EnvFileData[path]; given {
		return data, nil
	}
	if !filepath.IsAbs(path) {
		return nil, fmt.Errorf("env file %q is not an absolute path", path)
	}
	data, err := s.Ask("env file "+path, func() ([]byte, error) { return files.ReadRegular(path, maxTexts) })
	if bad := MachineError(err, "env file "+path+" on "+s.Node, filepath.Dir(path)); bad != nil {
		return nil, bad
	}
	if err != nil {
		return nil, fmt.Errorf("env file %s: %w", path, files.Reason(err))
	}
	return data, nil
}

// addFile adds the KEY=value lines of an env file. It skips blank lines and comments, and removes a leading `export ` and one pair of
// quotes around the value. It expands only a leading ~/ without quotes. Errors omit the line, which may contain a secret.
func (v *vars) addFile(path string, data []byte) error {
	text, err := plaintext.DecodeLoosely(data) // bytes that are not UTF-8 do no harm in a comment
	if err != nil {
		return fmt.Errorf("env file %s %w: %s", path, err, plaintext.Advice)
	}
	for n, line := range plaintext.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		name, value, ok := strings.Cut(strings.TrimPrefix(line, "export "), "=")
		name, value = strings.TrimSpace(name), plaintext.WithoutComment(value)
		switch {
		case names.Unfit(name+value) != "":
			return fmt.Errorf("env file %s line %d %s: %s", path, n, names.Unfit(name+value), plaintext.Advice)
		case !ok || !names.ValidVariable(name):
			return fmt.Errorf("env file %s line %d is not KEY=value", path, n)
		case strings.HasPrefix(varKey(name), "LANJOBS"):
			return fmt.Errorf("env file %s line %d: names that begin with LANJOBS are reserved", path, n)
		case plaintext.IsQuoted(value):
			v.set(name, value[1:len(value)-1])
		default:
			if err := v.setWithHome(name, value); err != nil {
				return fmt.Errorf("env file %s line %d: %w", path, n, err)
			}
		}
		v.ofFiles = append(v.ofFiles, v.current(task.KV{Name: name}))
	}
	return v.checkSize("env file " + path)
}
