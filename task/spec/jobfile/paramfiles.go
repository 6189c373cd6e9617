package jobfile

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// sentValue is the file or folder that a parameter names.
type sentValue struct {
	index      int    // of the parameter
	root, name string // a folder for Options.FS, and the path in it
}

// locate finds the file or folder of a value. A default is relative to the job file, and a given value to Options.ValuesDir.
func (b *binder) locate(p *param, value string, given bool) (found sentValue, ok bool) {
	say := func(what, advice string) (sentValue, bool) {
		b.diags.refuseValue(p.Name, describeValue(p.Name, value, given)+" "+what, advice)
		return sentValue{}, false
	}
	found = sentValue{root: b.o.Dir, name: path.Clean(value)}
	if given {
		found.root = cmp.Or(b.o.ValuesDir, b.o.Dir)
	}
	if b.o.FS == nil || found.root == "" {
		return say("can be sent only with a form", "with curl: "+paste.Command("-F %s", task.ParamField+p.Name+"=@FILE"))
	}
	var err error
	if b.o.Resolve != nil {
		found.root, found.name, err = b.o.Resolve(found.root, value)
	}
	var info fs.FileInfo
	if err == nil {
		found.name = glob.Spelling(b.o.FS(found.root), found.name)
		info, err = fs.Stat(b.o.FS(found.root), found.name)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist) && b.o.Posted:
		return say("is not among the posted files", "with curl: "+paste.Command("-F %s", task.ParamField+p.Name+"=@FILE"))
	case err != nil:
		return say(reason(err), "")
	case p.Type == task.ParamFolder && !info.IsDir():
		return say("is not a folder", "")
	case p.Type == task.ParamFile && info.IsDir():
		return say("is a folder", "name one file")
	case p.Type == task.ParamFile && !info.Mode().IsRegular():
		return say("is not a regular file", "save it to a file first")
	}
	return found, true
}

// place gives the files and folders of parameters their paths in the task's folder. task.ParamsDir stands for the deepest folder that contains all
// of them, so they keep their places relative to each other. Those on another drive, or whose path is taken, get a folder with a number.
func (b *binder) place(sent []sentValue) {
	for len(sent) > 0 {
		root := sent[0].root
		group := slices.DeleteFunc(slices.Clone(sent), func(v sentValue) bool { return v.root != root })
		sent = slices.DeleteFunc(sent, func(v sentValue) bool { return v.root == root })
		above := path.Dir(group[0].name)
		for _, v := range group {
			for !names.IsBelow(v.name, above) && above != "." {
				above = path.Dir(above)
			}
		}
		pathIn := func(dir string, v sentValue) string {
			if above == "." {
				return path.Join(dir, v.name)
			}
			return dir + v.name[len(above):]
		}
		dir := task.ParamsDir
		for n := 2; slices.ContainsFunc(group, func(v sentValue) bool { return b.folder.isTaken(pathIn(dir, v)) }); n++ {
			dir = fmt.Sprint(task.ParamsDir, n)
		}
		for _, v := range group {
			p := &b.params[v.index]
			p.Value = pathIn(dir, v)
			b.folder.sentTree().link(p.Value, v.root, v.name)
		}
	}
}

// keepFiles takes over the files of a parameter from Options.Earlier.
func (b *binder) keepFiles(p task.Param) {
	if p.Value == "" {
		return
	}
	if !b.keep(p.Has) { // a list of items is read, and not sent
		b.diags.refuseValue(p.Name, fmt.Sprintf("the earlier job has not stored its %s %s", p.Name, names.Quote(p.Shown())), "give it again")
	}
	b.folder.sent.taken = append(b.folder.sent.taken, p.Value)
}

// keepOwnFiles takes over the files that Options.Earlier got from the folder of its job file.
func (b *binder) keepOwnFiles() {
	b.keep(func(name string) bool {
		return !slices.ContainsFunc(b.earlier.Params, func(p task.Param) bool { return p.Has(name) })
	})
}

// keep takes over some files of Options.Earlier, and reports whether there were any.
func (b *binder) keep(wanted func(name string) bool) (found bool) {
	for _, f := range b.earlier.AllFiles() {
		if stored := f.Size == 0 || f.Sum != ""; stored && wanted(f.Name) { // the others were read from the submitting machine
			b.folder.sentTree().keep(f)
			found = true
		}
	}
	return found
}
