package series

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"lanjobs/cli/folder"
	"lanjobs/cli/transfer"
	"lanjobs/task"
	"lanjobs/task/glob"
	"lanjobs/task/listed"
)

// Work returns folder.Line.Work for a job of the series. It removes the record and the results from the files that the job sends, as with
// --files . each run would otherwise outdate its own results.
func (s *Series) Work(ctx context.Context, f *folder.Folder, spec *task.Spec) (string, error) {
	if s.Collection != nil {
		return s.Collection.Work(), nil
	}
	if s.Rows != nil {
		inputs, err := s.sharedInputs(ctx, f, spec)
		if err != nil {
			return "", err
		}
		return s.rowWork(ctx, f, spec, inputs.digest)
	}
	lists := []*[]task.File{&spec.Files}
	for i := range spec.Stages {
		lists = append(lists, &spec.Stages[i].Files)
	}
	expected := s.expectedAmong(spec)
	for _, files := range lists {
		*files = slices.DeleteFunc(*files, func(file task.File) bool {
			path := s.PathOf(file.Name)
			if isRecord(file.Name) || expected[path] {
				return true
			}
			return s.mayBeResult(file) && f.Made(path)
		})
	}
	return WorkOf(ctx, f, s.withoutReports(spec))
}

// withoutReports returns a job without the files that may be reports. They are still sent, because a pattern may match an input too.
func (s *Series) withoutReports(spec *task.Spec) *task.Spec {
	without := func(files []task.File) []task.File {
		return slices.DeleteFunc(slices.Clone(files), func(file task.File) bool { return s.mayBeReport(file.Name) })
	}
	out := *spec
	out.Files = without(spec.Files)
	out.Stages = task.Map(spec.Stages, func(st task.StageSpec) task.StageSpec {
		st.Files = without(st.Files)
		return st
	})
	return &out
}

// mayBeResult reports whether a sent file has the folder and the ending of a result. It spares most lines a look at all their results.
func (s *Series) mayBeResult(f task.File) bool {
	endsAlike := func(pattern string) bool {
		ending := pattern[strings.LastIndexAny(pattern, `*?]}\/`)+1:]
		return strings.HasSuffix(norm.NFD.String(f.Name), norm.NFD.String(ending))
	}
	inResultDir := strings.HasPrefix(folder.Fold(s.PathOf(f.Name)), folder.Fold(s.ResultDir()))
	return inResultDir && slices.ContainsFunc(s.Stage().Results, endsAlike)
}

// expectedAmong returns the paths of the items' results, also of those in place, if a job may send some of them to all shards.
func (s *Series) expectedAmong(spec *task.Spec) map[string]bool {
	sent := slices.Concat(spec.Files, spec.Stages[len(spec.Stages)-1].Files)
	if !slices.ContainsFunc(sent, s.mayBeResult) {
		return nil
	}
	expected, results := map[string]bool{}, s.results()
	for _, item := range s.Files {
		paths, _ := results(item)
		if slices.ContainsFunc(s.Stage().Results, func(pattern string) bool { return glob.Match(pattern, item) }) && len(paths) == 0 {
			paths = []string{s.PathOf(item)}
		}
		for _, path := range paths {
			expected[path] = true
		}
	}
	return expected
}

// WorkOf returns the digest of all that the results of a job depend on, besides its items: the fields that count for task.ForSync. Records
// store the digest, so its text keeps this order, and a new field adds nothing while it is not set.
func WorkOf(ctx context.Context, f *folder.Folder, spec *task.Spec) (digest string, err error) {
	var text strings.Builder
	add := func(kind string, values ...string) { fmt.Fprintf(&text, "%s %q\n", kind, values) }
	what := spec.Only(task.ForSync)
	files := slices.Clone(what.Files)
	for _, p := range what.Params {
		add("param", p.Name, p.Value)
	}
	for _, st := range what.Stages {
		add("stage", st.Run, st.Shell, st.Setup, st.Image, st.Workdir, st.FilesFrom)
		add("command", st.Command...)
		if st.ItemIsStdin {
			add("stdin")
		}
		add("image_args", st.ImageArgs...)
		add("env_files", st.EnvFiles...)
		add("results", st.Results...)
		for _, kv := range st.Env {
			if !listed.Has([]task.KV{kv}) {
				add("env", kv.Name, kv.Value)
			}
		}
		files = append(files, st.Files...)
	}
	for _, file := range files {
		if spec.Incidental[file.Name] { // version 0.7.0 has not sent it
			continue
		}
		sum, err := sumOfSent(ctx, f, file, transfer.PathOf(spec, file.Name))
		if err != nil {
			return "", err
		}
		add("file", file.Name, string(sum))
	}
	return folder.Digest(text.String()), nil
}
