package loader

import (
	"cmp"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/files/syncer"
	"lanjobs/cli/files/transfer"
	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/shell"
)

// This file relates the values of parameters to this machine: where their files are, where their results go, and what a stored job has.

// resolveValue implements jobfile.Options.Resolve. It follows links only where a .. makes that necessary, so a file keeps the name and the
// neighbours that the person sees.
func resolveValue(dir, value string) (root, name string, err error) {
	full, err := absolute(dir, value)
	if err != nil {
		return "", "", err
	}
	volume := filepath.VolumeName(full)
	name = strings.TrimLeft(filepath.ToSlash(full[len(volume):]), "/")
	return volume + string(filepath.Separator), filepath.ToSlash(filepath.Clean(name)), nil
}

// absolute returns the path that the system would open for a value in a folder, without any "..".
func absolute(dir, value string) (string, error) {
	if runtime.GOOS == "windows" { // it removes .. before it follows links
		if filepath.VolumeName(value) == "" && !os.IsPathSeparator(value[0]) {
			value = filepath.Join(dir, value)
		}
		return filepath.Abs(value)
	}
	if !filepath.IsAbs(value) {
		value = dir + "/" + value
	}
	up := strings.LastIndex(value+"/", "/../")
	if up < 0 {
		return filepath.Clean(value), nil
	}
	up += len("/..")
	real, err := filepath.EvalSymlinks(value[:up])
	return filepath.Join(real, value[up:]), err
}

// ExpandHomes replaces the ~/ at the start of each value that is a path. Most shells leave it alone after NAME=.
func ExpandHomes(c *command.Call, params []task.ParamDef, values map[string]string) {
	getenv := func(name string) (string, bool) { return c.Machine.Getenv(name), true }
	for _, p := range params {
		if value, given := values[p.Name]; given && (p.Type.Sent() || p.Type == task.ParamResult) {
			if atHome, err := shell.ExpandHome(value, getenv); err == nil {
				values[p.Name] = atHome
			}
		}
	}
}

// placeResults makes the values that name results relative to the folder into which these are fetched. That is the current folder, unless a
// value is outside it and the command fetches the results itself. It then returns the folder of that value.
func (l *Loader) placeResults(params []task.ParamDef, values map[string]string) (into string, err error) {
	c := l.Call
	var first string
	for _, p := range params {
		value := values[p.Name]
		if p.Type != task.ParamResult || value == "" {
			continue
		}
		full, err := absolute(c.Input.Dir, value)
		if err != nil {
			return "", c.Usage("%s=%s: %v", p.Name, task.ShowFile(value), err)
		}
		dir := ""
		if name, _ := filepath.Rel(c.Input.Dir, full); filepath.IsLocal(name) {
			values[p.Name] = filepath.ToSlash(name)
		} else if l.Fetches {
			dir, values[p.Name] = filepath.Dir(full), filepath.Base(full)
		}
		if dir != "" && l.Into != "" {
			return "", c.Usage("--into and %s both name a folder for the results. Remove --into, or give %[1]s only a name.", p.Name)
		}
		if first != "" && dir != into {
			return "", c.Usage("%s and %s name different folders, but all results of a job arrive in one. Put both below the current folder.", first, p.Name)
		}
		first, into = p.Name, dir
	}
	return into, nil
}

// checkResults returns an error if a result could not be written where its value says. Nobody should learn that after the work. typed has the
// values of the command line.
func (l *Loader) checkResults(spec *task.Spec, typed map[string]string) error {
	c := l.Call
	if info, err := os.Stat(spec.Into); spec.Into != "" && (err != nil || !info.IsDir()) {
		return c.Usage("there is no folder %s for the results.", task.ShowFile(spec.Into))
	}
	for _, result := range spec.Params {
		if result.Type != task.ParamResult || result.Value == "" {
			continue
		}
		target := filepath.Join(l.ResultDir(spec), result.Value)
		there, err := os.Stat(target)
		isFolder := err == nil && there.IsDir() || strings.HasSuffix(typed[result.Name], "/")
		if isFolder && makesFile(spec, result.Value) {
			return c.Usage("%s names a folder, but the job makes one file. Add its name, as in %[1]s=%s", result.Name,
				task.ShowFile(filepath.Join(spec.Into, result.Value, "NAME")))
		}
		for _, p := range spec.Params {
			if err != nil || p.Type != task.ParamFile || p.Value == "" {
				continue
			}
			if syncer.SameFile(target, transfer.PathOf(spec, p.Value)) { // with --force the original would be lost
				return c.Usage("%s is the same file as %s. Give %[1]s another value.", result.Name, p.Name)
			}
		}
	}
	return nil
}

// makesFile reports whether a job names a file among its results, and not just by a wildcard.
func makesFile(spec *task.Spec, name string) bool {
	name = path.Clean(name)
	isThatFile := func(pattern string) bool {
		return glob.Match(path.Clean(pattern), name) && !glob.Match(path.Clean(pattern), name+"-other")
	}
	return slices.ContainsFunc(spec.Stages, func(st task.StageSpec) bool { return slices.ContainsFunc(st.Results, isThatFile) })
}

// ResultDir returns the folder into which the results of a job are fetched.
func (l *Loader) ResultDir(spec *task.Spec) string {
	if spec.Into != "" {
		return spec.Into
	}
	return l.intoDir()
}

// KeptValues returns a note about the values that a job has taken over from an earlier one, or "".
func KeptValues(spec *task.Spec, given map[string]string) string {
	kept := slices.DeleteFunc(slices.Clone(spec.Params), func(p task.Param) bool {
		_, again := given[p.Name]
		return again || !p.Given
	})
	if len(kept) == 0 {
		return ""
	}
	for i, p := range kept {
		if origin.IsSecretParam(p) { // the note may end up in a log
			kept[i].Value = "VALUE"
		}
	}
	note := spec.Name + " keeps " + task.ShowParams(kept)
	if slices.ContainsFunc(kept, func(p task.Param) bool { return p.Type.Sent() }) {
		note += ", with the files as they were sent"
	}
	return note + ". To change a value, add " + kept[0].Name + "=VALUE"
}

// intoDir returns the folder that --into names, or else the current one.
func (l *Loader) intoDir() string { return filepath.Clean(l.Call.Input.Path(cmp.Or(l.Into, "."))) }
