package preflight

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
)

// Contained is the result of a Request whose stage has an image. The machine has done its part; the command is found inside the container.
type Contained struct {
	Mounts []string // the folders of the job that the container must see
	Rest   *Request // for RunInside
}

// ofMachine lists the variables that describe the machine's files and user. They are wrong in a container, even as machine variables.
var ofMachine = []string{"PATH", "HOME", "USER", "LOGNAME", "SHELL", "TMPDIR"}

// contained returns what is left to do inside the container. v is the task's environment on the machine, and dir its working directory.
func (s *Request) contained(v *vars, dir string) (*Contained, error) {
	c := &Contained{Mounts: []string{s.Dir, dir}}
	for _, written := range s.Stage.Paths {
		path, _ := v.expand(written) // checkPaths has reported errors
		c.Mounts = append(c.Mounts, path)
	}
	c.Mounts = task.Map(c.Mounts, filepath.Clean)
	if slices.Contains(c.Mounts, "/") {
		return nil, cannotStart(126, "the folder / would hide the image; use a folder below it as workdir and in placement.paths")
	}
	st := &s.Stage
	c.Rest = &Request{Node: "image " + st.Image, Dir: dir, Script: s.Script, Own: s.Own, Item: s.Item, Items: s.Items, Block: s.Block, SetupDir: s.SetupDir,
		Stage: task.StageSpec{Image: st.Image, Run: st.Run, Command: st.Command, Shell: st.Shell, Env: st.Env, Columns: st.Columns, Size: st.Size, NewVars: st.NewVars, ItemIsStdin: st.ItemIsStdin}}
	c.Rest.Stage.Strict = true // the init of the container may be that of 0.14.0
	c.Rest.Stage.Resources.MilliCPU = st.Resources.MilliCPU
	if err := s.passEnvFiles(c.Rest); err != nil {
		return nil, asStartError(err)
	}
	machine, err := (&Request{Base: s.Base}).environment(nil) // the ~/ in a machine variable means the home folder on the machine
	if err != nil {
		return nil, cannotStart(126, "%v", err)
	}
	for _, kv := range s.Base {
		if value, _ := machine.get(kv.Name); !slices.Contains(ofMachine, kv.Name) && (kv.Name != "LANG" || slices.Contains(s.MachineVars, kv)) {
			c.Rest.Base = append(c.Rest.Base, task.KV{Name: kv.Name, Value: value})
		}
	}
	return c, nil
}

// passEnvFiles reads the env files for a container, so that they need not be mounted.
func (s *Request) passEnvFiles(to *Request) error {
	v, err := s.environment(nil)
	if err != nil {
		return err
	}
	to.EnvFileData = map[string][]byte{}
	for _, written := range s.Stage.EnvFiles {
		path, _ := v.expand(written) // withEnvFiles has reported errors
		if to.EnvFileData[path], err = s.readEnvFile(path); err != nil {
			return err
		}
		to.Stage.EnvFiles = append(to.Stage.EnvFiles, path)
	}
	return nil
}

// imageBase returns the variables with which a task begins in a container whose environment is environ.
func imageBase(environ []string) []task.KV {
	base := []task.KV{{Name: "PATH", Value: DefaultPath("linux")}, {Name: "LANG", Value: "C.UTF-8"}}
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		base = append(base, task.KV{Name: name, Value: value})
	}
	return base
}

// VariableInside returns the value that RunInside will give a variable, before the container exists. It is "" if RunInside will fail.
func (s *Request) VariableInside(environ []string, name string) string {
	inside := *s
	inside.Base = slices.Concat([]task.KV{{Name: "HOME", Value: "/"}}, imageBase(environ), s.Base) // the runtime will set HOME
	v, err := inside.environment(s.Stage.EnvFiles)
	if err != nil {
		return ""
	}
	value, _ := v.get(name)
	return value
}

// RunInside finds the command inside a container. environ is the environment that the image gives, which takes the place of the node's.
func (s *Request) RunInside(environ []string) (*Program, error) {
	s.Base = append(imageBase(environ), s.Base...)
	s.Ask = func(_ string, access func() ([]byte, error)) ([]byte, error) { return access() } // the node limits the time
	v, err := s.environment(s.Stage.EnvFiles)
	if err != nil {
		return nil, cannotStart(126, "%v", err)
	}
	p, err := s.program(v, s.Dir)
	if bad, ok := errors.AsType[*StartError](err); !ok || bad.Code != NotFound {
		return p, err
	}
	if path, _ := v.get("PATH"); closedFolder(path) != "" { // images that were made for root keep programs in /root
		return nil, cannotStart(126, "the program was not found in %s, where only root may enter %s. Add image_args: [--user, root]", s.Node, closedFolder(path))
	}
	if name, _ := shellOf(&s.Stage, "linux"); s.Script != "" {
		return nil, cannotStart(NotFound, "%s has no %s to run the script. Choose another with shell, or write command instead of run", s.Node, cmp.Or(name, "shell"))
	}
	return nil, err
}

// closedFolder returns the first folder of a PATH that this user may not enter, or "".
func closedFolder(path string) string {
	for _, dir := range filepath.SplitList(path) {
		if _, err := os.Stat(dir + "/."); errors.Is(err, fs.ErrPermission) {
			return dir
		}
	}
	return ""
}
