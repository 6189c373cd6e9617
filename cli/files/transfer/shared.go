package transfer

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"
	"unicode"

	"lanjobs/cli/files/receipts"
	"lanjobs/cli/files/syncer"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/spec/shell"
)

// A task that gets no file of its own works on the files that all tasks get. Nobody can tell which of them it reads: its command may name
// their folder, a pattern, or nothing at all. So all of them are its shared sources, but for the script that it runs. They decide only
// whether an earlier result is kept, and never make one outdated.

// sharedSources are those of one job. Its methods are safe for concurrent use.
type sharedSources struct {
	contents    []string        // a text for each file, from the oldest file to the newest
	fingerprint receipts.Shared // the zero value if a file has changed since its task got it
	included    sync.Map        // the answers of include, by fingerprint
}

// include reports whether the shared sources of an earlier result are all among these.
func (s *sharedSources) include(earlier receipts.Shared) bool {
	if earlier == (receipts.Shared{}) { // releases before 0.10.0 have not noted them
		return len(s.contents) == 0
	}
	answer, isKnown := s.included.Load(earlier)
	if !isKnown {
		answer = earlier.IsAmong(s.contents)
		s.included.Store(earlier, answer)
	}
	return answer.(bool)
}

// sharedOf returns the shared sources of a result. Call it before the first receipt of the job is added, which may replace one that it needs.
func (s *Sources) sharedOf(ctx context.Context, v apitype.ResultView, h *History) *sharedSources {
	if s == nil || s.hasOwnFiles(v.Stage) {
		return &sharedSources{fingerprint: noSharedSources}
	}
	s.index()
	s.sharedOnce.Do(func() { s.shared = s.findShared(ctx, v, h) })
	return s.shared
}

var noSharedSources = receipts.SharedOf(nil)

func (s *Sources) hasOwnFiles(stage string) bool {
	i := s.spec.Stage(stage)
	return i >= 0 && (len(s.spec.Stages[i].ItemFiles) > 0 || s.spec.Stages[i].HasOwnFiles())
}

func (s *Sources) findShared(ctx context.Context, v apitype.ResultView, h *History) *sharedSources {
	files := s.sharedFiles(h)
	stamps := map[string]syncer.Stamp{}
	for _, f := range files {
		stamps[f.Name], _ = syncer.StampOf(s.pathOf(f.Name)) // a wrong order only keeps one more file
	}
	slices.SortFunc(files, func(a, b task.File) int {
		first, second := stamps[a.Name], stamps[b.Name]
		return cmp.Or(cmp.Compare(first.Touched, second.Touched), cmp.Compare(first.Modified, second.Modified), task.ByName(a, b))
	})
	shared := &sharedSources{}
	isKnown := true
	for _, f := range files {
		content := string(SumInSpec(f))
		if content == "" { // the item of an earlier stage was read when its task started
			stamp := stamps[f.Name]
			content = fmt.Sprint(stamp.Size, stamp.Modified)
			isKnown = isKnown && stamp.Size == f.Size && s.compare(ctx, f.Name, v) == receipts.Unchanged
		}
		shared.contents = append(shared.contents, content)
	}
	if isKnown {
		shared.fingerprint = receipts.SharedOf(shared.contents)
	}
	return shared
}

// sharedFiles returns the sent files that are shared sources. It leaves out the common ones, which each receipt has already.
func (s *Sources) sharedFiles(h *History) (files []task.File) {
	if _, isVideo := recipe.LookOfJob(s.spec); isVideo { // each result has one video, however many its job has
		return nil
	}
	list := origin.ListIn(origin.Of(s.spec).File())
	isLeftOut := map[string]bool{path.Clean(list.CSV): true, path.Clean(list.Lines): true}
	for _, name := range slices.Concat(s.common, s.scripts()) {
		isLeftOut[name] = true
	}
	var patterns []string
	for _, st := range s.spec.Stages {
		patterns = slices.Concat(patterns, st.Results, st.Reports)
	}
	for name, f := range s.files {
		isEmpty := f.Size == 0 && len(f.Data) == 0
		matches := func(pattern string) bool { return MatchesForAnyItem(pattern, name) }
		isEarlierResult := slices.ContainsFunc(patterns, matches) && h.HasReceipt(s.pathOf(name), SumInSpec(f))
		if !isLeftOut[name] && !isEmpty && !isEarlierResult {
			files = append(files, f)
		}
	}
	return files
}

// scripts returns the names of the programs that the commands of the job run. An edit of one is a change of the command.
func (s *Sources) scripts() (names []string) {
	for _, st := range s.spec.Stages {
		if len(st.Command) > 0 {
			names = append(names, task.Map(st.Command[:programWords(st.Command)], path.Clean)...)
		}
		for _, word := range programsIn(strings.Join(st.Command, " ") + "\n" + st.Run) {
			name := path.Clean(word)
			isStarted := strings.HasPrefix(word, "./") && s.files[name].Mode&0o100 != 0
			if isStarted || shell.LooksLikeScript(name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// starters are the words, besides interpreters, that a program may follow.
var starters = strings.Fields("if then else do exec time env nice source . uv go run java")

// programsIn returns the words of a script that begin a command or follow an interpreter. One that it misses only keeps one more file.
func programsIn(script string) (programs []string) {
	endsCommand := func(r rune) bool { return strings.ContainsRune(";&|()\n", r) }
	endsWord := func(r rune) bool { return unicode.IsSpace(r) || r == '"' || r == '\'' }
	for _, command := range strings.FieldsFunc(strings.ReplaceAll(script, "\\\n", " "), endsCommand) {
		awaitsProgram := true
		for _, word := range strings.FieldsFunc(command, endsWord) {
			isSetting := strings.HasPrefix(word, "-") || strings.Contains(word, "=")
			switch {
			case shell.IsInterpreter(word):
				awaitsProgram = true
			case awaitsProgram && !isSetting && !slices.Contains(starters, word):
				programs = append(programs, word)
				awaitsProgram = false
			}
		}
	}
	return programs
}

// programWords returns how many words of a command name its program: the first, and the script of an interpreter.
func programWords(command []string) int {
	if len(command) < 2 || !shell.IsInterpreter(command[0]) {
		return 1
	}
	isDatabase := strings.HasPrefix(path.Base(command[0]), "sqlite")
	if isDatabase {
		return 1
	}
	return 2
}
