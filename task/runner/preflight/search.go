package preflight

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/system/macos"
	"lanjobs/task/system/mswin"
)

// search is the search for one program.
type search struct {
	name      string // as the job has written it
	vars      *vars
	forScript bool // the program is to run a script file of lanjobs
}

// lookProgram finds a program with the rights of the command's user. It fails if the file system does not answer in time.
func (s *Request) lookProgram(name string, v *vars, dir string) (string, error) {
	return s.look(search{name: name, vars: v}, dir)
}

func (s *Request) look(q search, dir string) (string, error) {
	place, where := q.name, ""
	if !isPath(q.name) {
		where, _ = q.vars.get("PATH")
	} else if !filepath.IsAbs(q.name) {
		place = filepath.Join(dir, q.name)
	}
	question := "program " + place + "\x00" + where
	if q.forScript && mswin.This != nil { // only there the answer can differ
		question += "\x00script"
	}
	found, err := s.Ask(question, func() ([]byte, error) {
		if isPath(q.name) {
			path, err := q.at(place)
			return []byte(path), err
		}
		path, err := q.onPath(where)
		return []byte(path), err
	})
	if MachineError(err, "", "") != nil {
		folder := "${PATH}"
		if isPath(q.name) {
			folder = filepath.Dir(place)
		}
		return "", MachineError(err, "program "+place+" on "+s.Node, folder)
	}
	return string(found), err
}

// InstalledShells returns the shells of a job file that a task would find now, unless its job changes the PATH.
func InstalledShells() (found []string) {
	v := &vars{index: map[string]int{}}
	v.set("PATHEXT", os.Getenv("PATHEXT"))
	v.set("DEVELOPER_DIR", os.Getenv("DEVELOPER_DIR"))
	path := JobPath()
	isInstalled := func(program string) bool {
		_, err := search{name: program, vars: v, forScript: true}.onPath(path)
		return err == nil
	}
	for _, name := range []string{"sh", "bash", "zsh", "pwsh", "cmd", "python3"} {
		if slices.ContainsFunc(shells[name].programs, isInstalled) {
			found = append(found, name)
		}
	}
	return found
}

func (q search) suffixes() (rounds [][]string) {
	pathExt, _ := q.vars.get("PATHEXT")
	return mswin.This.Suffixes(q.name, pathExt)
}

// at finds a program that is given by its path.
func (q search) at(place string) (string, error) {
	var first error
	for _, suffixes := range q.suffixes() {
		found, err := q.executable(place, suffixes)
		if err == nil {
			return found, nil
		}
		if first == nil {
			first = err
		}
	}
	return "", first
}

// onPath finds a program in the directories of a PATH, as execvp would.
func (q search) onPath(path string) (string, error) {
	var denied error
	for _, suffixes := range q.suffixes() {
		for _, d := range filepath.SplitList(path) {
			if !filepath.IsAbs(d) {
				continue // an empty or relative entry would mean the current directory
			}
			found, err := q.executable(filepath.Join(d, q.name), suffixes)
			if err == nil {
				return found, nil
			}
			e, isStartError := errors.AsType[*StartError](err)
			if !isStartError {
				continue
			}
			if e.found || e.isStub || e.OfMachine {
				denied = err
			}
		}
	}
	if denied != nil {
		return "", denied
	}
	return "", cannotStart(127, "no program %q on PATH (%s)", q.name, shortPath(path))
}

// errInvalidName is ERROR_INVALID_NAME of Windows, where no file can have a name with > or |.
const errInvalidName = syscall.Errno(123)

// executable returns path with the first of the suffixes that makes it a program.
func (q search) executable(path string, suffixes []string) (string, error) {
	need := task.Need{Kind: task.NeedProgram, Name: q.name}
	for _, suffix := range suffixes {
		file := path + suffix
		info, err := os.Stat(file)
		switch fault := MachineError(err, path, filepath.Dir(path)); {
		case fault != nil:
			return "", fault
		case errors.Is(err, fs.ErrNotExist), runtime.GOOS == "windows" && errors.Is(err, errInvalidName):
			continue
		case err != nil:
			return "", cannotStart(126, "%s: %v", q.name, files.Reason(err))
		case info.IsDir():
			return "", cannotStart(126, "%s is a directory", path)
		case !files.MayExecute(file):
			return "", &StartError{Code: 126, Text: path + ": permission denied (not executable)", found: true}
		}
		if why := q.stub(file); why != "" {
			return "", &StartError{Code: NotFound, Text: file + " " + why, Lacks: need, isStub: true}
		}
		return file, nil
	}
	return "", &StartError{Code: NotFound, Text: "no program " + path, Lacks: need, missing: isPath(q.name)}
}

// stub says why a file only stands in for the program, and what to install. It returns "" for a real program.
func (q search) stub(file string) string {
	developerDir, _ := q.vars.get("DEVELOPER_DIR")
	switch {
	case macos.SystemStubs.Fails(file, developerDir):
		return "needs Apple's developer tools. " + macos.DeveloperToolsFix
	case mswin.This.IsStoreStub(file):
		return "only opens the Microsoft Store. Install Python from there; if you have another Python, call it python or py"
	case q.forScript && mswin.This.IsWSL(file):
		return "starts WSL, which cannot open a script of Windows. Install Git for Windows, and add its folder bin to the Path"
	}
	return ""
}
