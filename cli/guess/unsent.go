package guess

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/mentions"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
)

// This file is for a task that starts in a private folder, and names files of the job's folder that it does not get.

func (s *stage) unsent() []Finding {
	if s.Workdir != "" {
		return nil
	}
	if !s.hasPrivateFolder() {
		return s.missingScript()
	}
	items := s.unsentItems()
	common := s.unsentProject()
	if common == nil {
		common = s.unsentFiles()
	}
	return slices.Concat(s.missingScript(), common, items, s.unsentCompanions(items))
}

// missingScript is for a stage that begins with a script which is neither sent nor here.
func (s *stage) missingScript() []Finding {
	if len(s.uses) == 0 || s.Image != "" || len(s.sources()) > 0 {
		return nil
	}
	first := s.uses[0]
	isRelative := filepath.IsLocal(first.name) && !strings.ContainsAny(first.name, `$~*?\:`)
	if first.call > 0 || first.role > asScript || !isRelative || s.gets(first.name) || s.isHere(first.name) {
		return nil
	}
	what := fmt.Sprintf("%s will not be found: a task starts in an empty folder, and the job's folder has no such file to send.", task.ShowFile(first.name))
	return []Finding{{Kind: MissingScript, What: what, Names: []string{glob.Escape(first.name)}}}
}

func (s *stage) isHere(name string) bool { return s.stat(name) != nil }

// stat returns a file or a folder inside the job's folder, or nil.
func (s *stage) stat(name string) fs.FileInfo {
	if s.job.Spec.Dir == "" || !filepath.IsLocal(name) {
		return nil
	}
	info, err := os.Stat(filepath.Join(s.job.Spec.Dir, name))
	if err != nil || !info.IsDir() && !info.Mode().IsRegular() {
		return nil
	}
	return info
}

// mostListed is how many files an advice lists. For more, it names the job's folder.
const mostListed = 50

func (s *stage) unsentFiles() []Finding {
	found := Finding{Kind: UnsentFiles}
	var shown []string
	var ofPython []Finding
	for _, u := range s.checkedUses() {
		pattern, matches := s.localFiles(u, u.name)
		isCovered := func(earlier string) bool { return isWithin(pattern, earlier) }
		if len(matches) == 0 || slices.ContainsFunc(matches, s.gets) || slices.ContainsFunc(found.Names, isCovered) || !s.needs(u, matches[0]) {
			continue
		}
		if top := s.environmentOf(u.name); top != "" {
			ofPython = []Finding{s.unsentEnvironment(top)}
			continue
		}
		found.Names = append(found.Names, pattern)
		found.IsData = found.IsData || u.role >= asInput
		shown = append(shown, u.name)
		if len(shown) > mostListed {
			found.Names, shown = []string{"."}, []string{"."}
			break
		}
	}
	if len(shown) == 0 {
		return ofPython
	}
	found.What = notSent(shown)
	return append(ofPython, found)
}

// notSent returns the sentence about some files that the tasks do not get.
func notSent(files []string) string {
	if slices.Equal(files, []string{"."}) {
		return "a task starts in an empty folder, and does not get the files of this one."
	}
	if len(files) > 1 {
		return shortList(task.Map(files, task.ShowFile)) + " are here, but the tasks do not get them."
	}
	return task.ShowFile(files[0]) + " is here, but the tasks do not get it."
}

// frameNumber matches the place of the number in a name such as frames/%04d.png.
var frameNumber = lazy.Regexp(`%\d*d`)

// localFiles returns what the name of a use means in the job's folder, and the pattern that sends it.
func (s *stage) localFiles(u use, name string) (pattern string, matches []string) {
	if u.role > asTarget || strings.Contains(name, "${") || !filepath.IsLocal(name) {
		return "", nil
	}
	runsScript := s.run.calls[u.call].file != ""
	if info := s.stat(name); info != nil {
		isOperand := u.role == asInput && s.run.calls[u.call].name() != "for" || runsScript
		mayBeWord := !isOperand && !strings.Contains(name, "/") && u.name == name // as in: npm run build
		if info.IsDir() && (mayBeWord || u.role <= asImport) {
			return "", nil
		}
		return glob.Escape(name), []string{name}
	}
	pattern = frameNumber().ReplaceAllString(name, "*")
	mayBeForProgram := u.role != asInput && !runsScript && !strings.Contains(pattern, "/")
	if !strings.ContainsAny(pattern, "*?") || pattern == "*" || strings.Contains(pattern, "**") || mayBeForProgram {
		return "", nil
	}
	matches, _ = fs.Glob(os.DirFS(s.job.Spec.Dir), pattern) // a word that is no pattern matches nothing
	if len(matches) > 0 && !mentions.IsRegular(filepath.Join(s.job.Spec.Dir, matches[0])) {
		pattern += "/**"
	}
	return pattern, matches[:min(len(matches), sampleSize)]
}

// needs reports whether a file of the job's folder must be there when the task starts. name is the file that the use means.
func (s *stage) needs(u use, name string) bool {
	switch {
	case s.Image != "" && u.role != asScript && u.role != asImport: // the image may have the file
		return false
	case s.mayHaveMade(u), s.isNamedBySetup(u.name), s.makerOf(name) != nil:
		return false
	case s.writes(name):
		return false
	case s.writerOf(name) != "": // the file here is an old copy
		return false
	case u.role == asScript || u.role == asImport:
		return true
	case s.entersSources(u):
		return true
	case s.keeps(name, s.firstItem()):
		return false
	case u.role == asTarget && len(s.Results) == 0: // with results, the output would be one of them
		return false
	}
	mayPassItOn := slices.ContainsFunc(s.uses, func(later use) bool {
		return later.call > u.call && later.role != asText && isWithin(later.name, u.name)
	})
	return u.role <= asInput || !mayPassItOn
}

// entersSources reports whether a use is a cd into a folder that has other files than results.
func (s *stage) entersSources(u use) bool {
	if !listed("cd pushd", s.run.calls[u.call].name()) {
		return false
	}
	folder, err := os.Open(filepath.Join(s.job.Spec.Dir, u.name))
	if err != nil {
		return false
	}
	defer folder.Close()
	entries, _ := folder.Readdirnames(sampleSize) // a folder that cannot be read has none
	return slices.ContainsFunc(entries, func(entry string) bool {
		return !strings.HasPrefix(entry, ".") && !s.keeps(path.Join(u.name, entry), nil)
	})
}

// isNamedBySetup reports whether the setup may make or fetch a file.
func (s *stage) isNamedBySetup(name string) bool {
	return slices.ContainsFunc(s.setupUses, func(u use) bool { return u.role > asInput && isWithin(name, u.name) })
}

// Lacking finds the files here that a command names anywhere, and that the tasks of the last stage neither get nor keep. It is for a job
// that has failed or cannot start, where a rough guess is better than none.
func (j *Job) Lacking(command []string) Finding {
	s := j.stage(len(j.Spec.Stages) - 1)
	if !s.hasPrivateFolder() {
		return Finding{}
	}
	var lacking []string
	for _, word := range mentions.NamesIn(command) {
		name := path.Clean(filepath.ToSlash(word))
		info := s.stat(word)
		if info != nil && !info.IsDir() && !strings.Contains(word, "{") && !s.gets(name) && !s.keeps(name, nil) {
			lacking = appendNew(lacking, name)
		}
	}
	if len(lacking) == 0 {
		return Finding{}
	}
	return Finding{Kind: UnsentFiles, What: notSent(lacking), Names: task.Map(lacking, glob.Escape)}
}

// Sends reports whether the patterns of a finding about unsent files have one for this very file.
func (f Finding) Sends(file string) bool {
	return slices.Contains(f.Names, glob.Escape(filepath.ToSlash(filepath.Clean(file))))
}

// projectTools are programs that look for their files in the current folder, so that the command names none.
var projectTools = []struct{ programs, verbs, files string }{
	{"make", "", makefiles},
	{"pytest unittest", "", "tests test conftest.py test_*.py *_test.py"},
	{"tox", "", "tox.ini pyproject.toml"},
	{"npm yarn pnpm", "test run ci start", "package.json"},
	{"go", "test build run vet", "go.mod"},
	{"cargo", "test build run check bench", "Cargo.toml"},
	{"mvn", "", "pom.xml"},
	{"gradle gradlew", "", "build.gradle build.gradle.kts"},
}

// unsentProject is for a command such as make test, if the tasks get nothing of the project that is here.
func (s *stage) unsentProject() []Finding {
	if s.Image != "" && len(s.sent) > 0 || len(s.sources()) > 0 {
		return nil
	}
	for _, c := range s.run.calls {
		if marker := s.projectFileOf(c); marker != "" {
			what := fmt.Sprintf("%s starts in a private folder, which lacks %s.", c.name(), task.ShowFile(marker))
			return []Finding{{Kind: UnsentFiles, What: what, Names: []string{"."}}}
		}
		if c.changesFolder() {
			break
		}
	}
	return nil
}

// projectFileOf returns a file that a call looks for, and that is here but not sent. It returns "" if there is none.
func (s *stage) projectFileOf(c call) string {
	saysWhere := slices.ContainsFunc(c.args(), func(arg string) bool {
		arg = s.forFirstItem(arg)
		return listed("-C -f --version --help", arg) || names.IsAbsolute(arg) || shell.BeginsAtHome(arg) || strings.HasPrefix(arg, "${") || s.gets(arg)
	})
	if saysWhere {
		return ""
	}
	for _, tool := range projectTools {
		hasVerb := tool.verbs == "" || len(c.args()) > 0 && listed(tool.verbs, c.args()[0])
		if !listed(tool.programs, c.name()) || !hasVerb {
			continue
		}
		var here []string
		for pattern := range strings.FieldsSeq(tool.files) {
			matches, _ := fs.Glob(os.DirFS(s.job.Spec.Dir), pattern) // the pattern is valid
			here = append(here, matches...)
		}
		if len(here) > 0 && !slices.ContainsFunc(here, s.gets) {
			return here[0]
		}
	}
	return ""
}

// unsentForSetup is for a setup that reads a file which it does not get.
func (s *stage) unsentForSetup() []Finding {
	common := slices.Concat(s.job.Spec.Files, s.Files)
	got := newFileSet(s.FilesOfSetup(common))
	var unsent []string
	for _, u := range s.setupUses {
		isSent := slices.ContainsFunc(common, func(f task.File) bool { return f.Name == u.name })
		switch {
		case u.role == asOutput:
			got[strings.ToLower(u.name)] = true
		case got.has(u.name), u.role == asText:
		case isSent:
			what := fmt.Sprintf("setup names %s, but does not get it.", task.ShowFile(u.name))
			return []Finding{{Kind: UnsentForSetup, What: what, Names: []string{glob.Escape(u.name)}}}
		case u.role <= asInput && s.hasPrivateFolder() && s.isHere(u.name) && !s.stat(u.name).IsDir():
			unsent = appendNew(unsent, u.name)
		}
	}
	if len(unsent) == 0 {
		return nil
	}
	kind := UnsentForSetup
	if s.SetupFiles == nil { // the setup gets all files that are sent
		kind = UnsentFiles
	}
	return []Finding{{Kind: kind, What: "setup needs " + shortList(task.Map(unsent, task.ShowFile)) + ", which it does not get.", Names: task.Map(unsent, glob.Escape)}}
}
