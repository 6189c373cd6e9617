package jobfile

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/text/names"
)

// attacher adds the input files of a job to its spec.
type attacher struct {
	diags   *diagnostics
	places  keyPlaces
	remarks *remarks
	folder  *jobFolder
	matcher *matcher
	params  boundParams
	o       *Options

	forSetup map[*scope][]string // the files that setup_files names
}

// attach adds the files, and records where they come from and which of them a setup script gets.
func (a *attacher) attach(spec *task.Spec, f *file) {
	a.folder.packages = newPackageFiles()
	a.folder.sendsEmpty = true
	own := make([][]*ownPattern, len(f.stages))
	for i, s := range f.stages {
		own[i] = a.takeOwnPatterns(s, &spec.Stages[i])
	}
	if f.stages[0] != f.top {
		a.takeOwnPatterns(f.top, nil)
	}
	lists := a.addFiles(spec, f)
	for i, patterns := range own {
		if len(patterns) > 0 {
			a.addOwnFiles(spec, &spec.Stages[i], f.stages[i], patterns)
		}
	}
	a.fitPackages(spec)
	a.embed(spec, lists)
	a.folder.packages.addTo(spec)
	keepFromSetup(spec)
	spec.Origins = a.folder.sent.origins()
}

// fileList is the files of the job, or those that all shards of a stage get.
type fileList struct {
	scope *scope
	files *[]task.File
}

// addFiles adds the input files of the job and of each stage to the job spec, with name, mode and size.
func (a *attacher) addFiles(spec *task.Spec, f *file) []fileList {
	lists := []fileList{{f.top, &spec.Files}}
	for i, s := range f.stages {
		st := &spec.Stages[i]
		if s != f.top {
			lists = append(lists, fileList{s, &st.Files})
		}
		patterns, _ := s.values["shards.files"].([]string)
		if len(patterns) > 0 && a.o.List != nil {
			patterns = a.o.List.Items
		}
		switch relative := slices.DeleteFunc(slices.Clone(patterns), names.IsAbsolute); {
		case st.Workdir != "" || len(relative) == 0:
		case len(relative) < len(patterns):
			a.diags.refuse(join(s.path, "shards.files"), "shards.files has both relative and absolute patterns", "relative files are sent, absolute ones must be on every machine; use a stage for each kind")
		case a.o.Survey != nil:
			st.ItemFiles = task.Map(st.Items, func(name string) task.File { return task.File{Name: name, Mode: 0o644} })
		default:
			st.ItemFiles = a.describe(s, "shards.files", st.Items)
			a.measureFolders(s, st)
		}
	}
	a.forSetup = a.addSetupFiles(spec, f)
	for _, x := range lists {
		patterns, _ := x.scope.values["files"].([]string)
		sent := slices.Concat(a.sentFiles(x.scope, "files", patterns), a.forSetup[x.scope])
		if x.scope == f.top {
			sent = append(sent, a.unnamedFiles()...)
		}
		slices.Sort(sent)
		*x.files = a.describe(x.scope, "files", slices.Compact(sent))
	}
	return lists
}

// embed adds the content of files, up to a total size limit. The submitting client uploads the others later.
func (a *attacher) embed(spec *task.Spec, lists []fileList) {
	slices.SortStableFunc(lists, func(x, y fileList) int { return cmp.Compare(task.TotalSize(*x.files), task.TotalSize(*y.files)) })
	room := int64(task.MaxFilesBytes)
	for _, file := range spec.AllFiles() { // a file of an earlier job stays in the form that it has
		room -= int64(len(file.Data))
	}
	for _, x := range lists {
		room -= task.TotalSize(*x.files)
		if room < 0 {
			return
		}
		for i, file := range *x.files {
			if _, kept := a.folder.sent.keptFile(file.Name); kept || file.IsFolder() {
				continue
			}
			data, err := readFile(a.folder.files(), file.Name, task.MaxFilesBytes)
			if err != nil {
				a.unreadable(x.scope, "files", file.Name, err)
			}
			(*x.files)[i] = task.File{Name: file.Name, Mode: file.Mode, Data: some(data)}
		}
	}
}

// sentFiles returns the files that the patterns of files or setup_files name.
func (a *attacher) sentFiles(s *scope, field string, patterns []string) []string {
	for i, name := range patterns {
		if names.IsAbsolute(name) {
			a.diags.refuseFile(a.places.owner(s, fmt.Sprintf("%s[%d]", field, i)), field, name, "is an absolute path",
				"only files in the job file's directory can be sent; for a file on a shared folder, write its path in the script")
		}
	}
	return a.matcher.expand(s, field, a.folder.dir, patterns)
}

// describe returns size and mode of files in the directory of the job file. The key names them.
func (a *attacher) describe(s *scope, key string, list []string) (files []task.File) {
	for _, name := range list {
		if file, kept := a.folder.sent.keptFile(name); kept {
			files = append(files, file)
			continue
		}
		info, err := fs.Stat(a.folder.files(), name)
		if err != nil {
			a.unreadable(s, key, name, err)
			return nil
		}
		if info.IsDir() {
			files = append(files, task.FolderEntry(name, uint32(info.Mode().Perm())))
			continue
		}
		files = append(files, task.File{Name: name, Mode: uint32(info.Mode().Perm()), Size: info.Size()})
	}
	return files
}

func (a *attacher) unreadable(s *scope, key, name string, err error) {
	lacksKey := a.places[join(s.path, key)] == nil
	if lacksKey || slices.Contains(a.forSetup[s], name) {
		key = "setup_files"
	}
	if i := slices.IndexFunc(a.params.values, func(p task.Param) bool { return p.Has(name) }); i >= 0 {
		a.diags.refuseValue(a.params.values[i].Name, fmt.Sprintf("%s: %s %s", a.params.values[i].Name, names.Quote(task.WithoutParamsDir(name)), reason(err)), "")
		return
	}
	a.diags.refuseFile(a.places.owner(s, key), key, name, reason(err), "")
}

// unnamedFiles returns the files of those parameters that no key of the job file sends. They go to all stages.
func (a *attacher) unnamedFiles() (files []string) {
	for _, p := range a.params.values {
		if !p.Type.Sent() || p.Value == "" || slices.Contains(a.params.named, p.Name) {
			continue
		}
		found, err := a.folder.find(a.folder.dir, escapePattern(p.Value), true)
		bad := slices.IndexFunc(found.Files, func(name string) bool { return task.BadFileName(name) != "" })
		switch about := p.Name + " " + names.Quote(p.Shown()); {
		case errors.Is(err, glob.ErrNoGit):
			a.diags.refuseValue(p.Name, about+" "+reason(err), "install git, or send a copy of the folder without its .git")
		case err != nil:
			a.diags.refuseValue(p.Name, about+" "+reason(err), "")
		case bad >= 0:
			a.diags.refuseValue(p.Name, fmt.Sprintf("%s has the name %s, which %s", about, names.Quote(found.Files[bad]), task.BadFileName(found.Files[bad])), "rename it")
		case len(found.Files) == 0:
			a.diags.refuseValue(p.Name, about+" has no file"+andLeftOut(found.LeftOut), "")
		default:
			slices.Sort(found.Files)
			a.remarks.addOmissions(found.LeftOut, found.Files)
			files = append(files, found.Files...)
		}
	}
	return files
}
