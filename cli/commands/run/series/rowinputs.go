package series

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/files/syncer"
	"lanjobs/cli/files/transfer"
	"lanjobs/task"
	"lanjobs/task/spec/shell"
)

// describeRows builds the syncer.Invocation for rows: the items, their results, the watched files and the cache key. It removes the invocation's own
// output from s.Outline (see scanSharedInputs).
func (s *Series) describeRows(ctx context.Context, f *syncer.Folder) (inv syncer.Invocation, err error) {
	s.Rows.command, err = s.rowCacheKey(ctx, f, s.withoutFolderNames(), "")
	if err != nil {
		return inv, err
	}
	s.Rows.resetLookupCache()
	inv.Items = s.rowItems(ctx, f)
	s.addKinds(&inv)
	results := s.results()
	inv.Results = func(id string) ([]string, bool) {
		if len(s.Stage().Results) == 0 {
			return nil, false // there is nothing to adopt
		}
		return results(s.itemOf(id))
	}
	inputs, err := s.scanSharedInputs(ctx, f, s.Outline)
	if err != nil {
		return inv, err
	}
	inv.NewestInput = inputs.newest
	inv.Watched, inv.Overwritable = inputs.named, inputs.overwritable
	inv.MayBeOutputs = inputs.mayBeOutputs
	inv.RunsElsewhere = s.Rows.OtherCopy != nil
	inv.CacheKey, err = s.rowCacheKey(ctx, f, s.Outline, inputs.digest)
	if err == nil && len(s.Stage().Results) > 0 {
		inv.KeyWithoutDirs, err = s.rowCacheKey(ctx, f, s.withoutFolderNames(), inputs.digest)
	}
	return inv, err
}

// rowCacheKey returns the cache key for rows: a hash of the command in spec and of inputs, the digest of the shared inputs. The order of the columns
// counts only if the command uses the whole row.
func (s *Series) rowCacheKey(ctx context.Context, f *syncer.Folder, spec *task.Spec, inputs string) (string, error) {
	bare, st := *spec, spec.Stages[0]
	bare.Files, st.Files = nil, nil
	st.Workdir = s.Rows.Workdir
	bare.Stages = []task.StageSpec{st}
	command, err := CacheKeyOf(ctx, f, &bare)
	var order []string
	if slices.ContainsFunc(st.Texts(), namesWholeRow) {
		order = s.Rows.Columns
	}
	return syncer.Digest(fmt.Sprintf("%s %s %q", command, inputs, order)), err
}

// namesWholeRow reports whether a text has $LANJOBS_ITEM, whose value depends on the order of the columns.
func namesWholeRow(text string) bool {
	return strings.Count(text, "LANJOBS_ITEM") > strings.Count(text, task.ColumnPrefix)
}

// sharedInputs describes the files that all rows read.
type sharedInputs struct {
	digest       string
	newest       int64               // their latest mtime
	named        []syncer.File       // those that the command names, and that are not sent
	overwritable map[string]task.Sum // as in syncer.Invocation
	mayBeOutputs map[string]task.Sum // the same
}

// scanSharedInputs hashes the inputs of all rows: the files that spec sends, and those that the command's arguments name. It also removes the
// invocation's own output from spec, so that it is not sent, sets Rows.outFiles, and notes the inputs in the manifest.
func (s *Series) scanSharedInputs(ctx context.Context, f *syncer.Folder, spec *task.Spec) (all sharedInputs, err error) {
	in := syncer.Inputs{Command: s.Rows.command, Sums: map[string]task.Sum{}}
	all.overwritable = map[string]task.Sum{}
	all.mayBeOutputs = map[string]task.Sum{}
	s.Rows.outFiles = nil
	expected := s.resultPathsIfSent(spec)
	for _, files := range []*[]task.File{&spec.Files, &spec.Stages[0].Files} {
		var sent []task.File
		for _, file := range *files {
			if s.isFolderOfResult(file) {
				continue
			}
			if spec.Incidental[file.Name] || file.IsFolder() {
				sent = append(sent, file)
				continue
			}
			seen, err := s.classify(ctx, f, file, expected)
			if err != nil {
				return all, err
			}
			switch seen.role {
			case roleInput:
				in.Sums[file.Name] = seen.sum
				all.newest = max(all.newest, seen.date)
				if path := s.PathOf(file.Name); expected[path] {
					all.overwritable[path] = seen.sum
				}
			case roleList, roleMade:
				in.Own = append(in.Own, file.Name)
			case rolePrinted:
				in.OutputFiles = append(in.OutputFiles, syncer.OutputFile{Name: file.Name, Sum: seen.sum})
			}
			if seen.role == roleInput || seen.role == roleList || seen.wasInput {
				sent = append(sent, file)
			}
		}
		*files = sent
	}
	s.Rows.resetLookupCache()
	all.named = mergeArgFiles(s.Rows.resolveArgs(f, s.Rows.Names), len(s.Rows.Names))
	for _, file := range all.named {
		stamp, _ := syncer.StampOf(file.Path) // SharedSum reports a file that is gone
		all.newest = max(all.newest, stamp.Modified)
		sum, err := f.Inputs.SharedSum(ctx, file.Path)
		if err != nil {
			return all, err
		}
		in.Sums[file.Name] = sum
		isProgram := shell.LooksLikeScript(file.Name) || file.Name == spec.Stages[0].Command[0]
		if !isProgram {
			all.mayBeOutputs[file.Name] = sum
		}
	}
	all.digest = f.Inputs.DigestOf(in)
	return all, nil
}

// role classifies a file that --files matches.
type role int

const (
	roleInput   role = iota
	roleList         // the file that the rows come from
	roleMade         // a result, a report or a state file
	rolePrinted      // the redirected output of this or an earlier run
)

// classifiedFile is the role, checksum and mtime of a file that --files matches.
type classifiedFile struct {
	role     role
	sum      task.Sum
	date     int64
	wasInput bool // a report has replaced it, and tasks may still need it
}

// classify decides whether a sent file is an input, the list, or output of the invocation. expected is the set of the rows' result paths. A file to
// which this run writes is also added to Rows.outFiles.
func (s *Series) classify(ctx context.Context, f *syncer.Folder, file task.File, expected map[string]bool) (classifiedFile, error) {
	r, path := s.Rows, s.PathOf(file.Name)
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return classifiedFile{}, err
	case r.writesTo(info):
		r.outFiles = append(r.outFiles, outFile{name: file.Name, isLog: os.SameFile(r.Stderr, info)})
		return classifiedFile{role: rolePrinted}, nil
	case r.sendsByName(file.Name):
	case isStateFile(file.Name), expected[path], s.isInResultDir(path) && f.IsOwnResult(path):
		return classifiedFile{role: roleMade}, nil
	}
	seen := classifiedFile{date: info.ModTime().UnixNano()}
	seen.sum, err = sentFileSum(ctx, f, file, path)
	output, isOutput := f.Inputs.OutputAt(r.command, file.Name, seen.sum)
	isReport, wasInput := f.Inputs.IsReport(file.Name)
	switch {
	case err != nil, r.sendsByName(file.Name):
	case s.isExpectedReport(file.Name):
		seen.role = roleMade
	case namesLiterally(r.Names, file.Name):
	case r.isList(info):
		seen.role = roleList
	case r.OutPipe && info.Size() == 0 && f.IsBeingWritten(path):
		r.outFiles = append(r.outFiles, outFile{name: file.Name, isLog: true})
		return classifiedFile{role: rolePrinted}, nil
	case isOutput:
		seen.role = rolePrinted
		seen.sum = output.Sum
		seen.wasInput = wasInput
	case isReport && s.History.HasReceipt(path, seen.sum):
		seen.role, seen.wasInput = rolePrinted, wasInput
	}
	return seen, err
}

// sentFileSum returns the checksum of a sent file. It hashes the file at path, unless the content is inline in the spec.
func sentFileSum(ctx context.Context, f *syncer.Folder, file task.File, path string) (task.Sum, error) {
	if file.Size > 0 {
		return f.Inputs.SharedSum(ctx, path)
	}
	return transfer.SumInSpec(file), nil
}

// isStateFile reports whether name is, or is inside, one of the .lanjobs-* files and folders, such as the manifests.
func isStateFile(name string) bool { return strings.Contains("/"+name, "/.lanjobs-") }

// isInResultDir is a cheap prefilter: it reports whether the job has results, and path starts with the text of ResultDir, ignoring case.
func (s *Series) isInResultDir(path string) bool {
	return len(s.Stage().Results) > 0 && strings.HasPrefix(syncer.Fold(path), syncer.Fold(s.ResultDir()))
}

// sendsByName reports whether --files names a file literally. It is then an input, even if it is a result too.
func (r *Rows) sendsByName(name string) bool { return namesLiterally(r.Patterns, name) }

// namesLiterally reports whether one of args, once cleaned, is name. No pattern is expanded.
func namesLiterally(args []string, name string) bool {
	return slices.ContainsFunc(args, func(arg string) bool { return filepath.ToSlash(filepath.Clean(arg)) == name })
}

// isList reports whether file is the one that the rows come from.
func (r *Rows) isList(file fs.FileInfo) bool {
	return r.ListFile != nil && os.SameFile(r.ListFile, file)
}
