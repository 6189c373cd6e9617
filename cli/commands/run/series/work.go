package series

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"lanjobs/cli/files/syncer"
	"lanjobs/cli/files/transfer"
	"lanjobs/task"
	"lanjobs/task/spec/glob"
)

// Work returns syncer.Line.Work for a job of the series. It removes the record and the results from the files that the job sends, as with
// --files . each run would otherwise outdate its own results.
func (s *Series) Work(ctx context.Context, f *syncer.Folder, spec *task.Spec) (string, error) {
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
	return WorkOf(ctx, f, s.withEmptyLog(s.withoutReports(spec)))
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

// mayBeResult reports whether a sent file has the folder and the ending of a result. Most lines then need not check all their results.
func (s *Series) mayBeResult(f task.File) bool {
	endsAlike := func(pattern string) bool {
		ending := norm.NFD.String(pattern[strings.LastIndexAny(pattern, `*?]}\/`)+1:])
		name := norm.NFD.String(f.Name)
		isInFolder := !transfer.HasOwnWildcard(pattern) && strings.Contains(name, ending+"/")
		return isInFolder || strings.HasSuffix(name, ending)
	}
	inResultDir := strings.HasPrefix(syncer.Fold(s.PathOf(f.Name)), syncer.Fold(s.ResultDir()))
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
		for _, path := range s.expectedOf(item, results) {
			expected[path] = true
		}
	}
	return expected
}

// expectedOf returns the paths of an item's results. If none is known and a pattern matches the item, it takes the work to be in place.
func (s *Series) expectedOf(item string, results func(item string) ([]string, bool)) []string {
	paths, _ := results(item)
	matchesItem := func(pattern string) bool { return glob.Match(pattern, item) }
	if len(paths) == 0 && slices.ContainsFunc(s.Stage().Results, matchesItem) {
		return []string{s.PathOf(item)}
	}
	return paths
}

// WorkOf is transfer.DigestOf for a job whose files need not have their checksums yet.
func WorkOf(ctx context.Context, f *syncer.Folder, spec *task.Spec) (string, error) {
	return digestWith(ctx, f, spec, transfer.DigestOf)
}

func digestWith(ctx context.Context, f *syncer.Folder, spec *task.Spec, digest func(*task.Spec, func(task.File) task.Sum) string) (string, error) {
	var failure error
	text := digest(spec, func(file task.File) task.Sum {
		sum, err := sumOfSent(ctx, f, file, transfer.PathOf(spec, file.Name))
		failure = cmp.Or(failure, err)
		return sum
	})
	return text, failure
}
