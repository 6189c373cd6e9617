package api

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/spec/origin"
)

// phrase is a text to find. It ignores case, and which of its two Unicode spellings ü has.
type phrase struct{ lower, composed string }

func phraseOf(text string) phrase {
	lower := strings.ToLower(text)
	return phrase{lower, norm.NFC.String(lower)}
}

func (p phrase) isIn(text string) bool {
	text = strings.ToLower(text)
	return strings.Contains(text, p.lower) || strings.Contains(norm.NFC.String(text), p.composed)
}

// describes reports whether the phrase occurs in the job's name, id, label values or submitter, or equals a label's NAME=VALUE.
func (p phrase) describes(j *fsm.Job) bool {
	inLabel := func(kv task.KV) bool {
		return p.isIn(kv.Value) || strings.EqualFold(norm.NFC.String(kv.Name+"="+kv.Value), p.composed)
	}
	return p.isIn(j.Spec.Name) || p.isIn(string(j.ID)) || p.isIn(j.By) || slices.ContainsFunc(j.Spec.ShownLabels(), inLabel)
}

// jobSearch is the parameter "search" of one request. Beside what q finds, it finds the values, the command and the input files of a job.
// It never finds a secret, nor what the caller may not see: otherwise the number of hits would tell it letter by letter.
type jobSearch struct {
	text       phrase
	word       phrase // the longest word of text. Finding secrets is slow, so an operator's search skips the jobs that lack it.
	isOperator bool
	hits       map[*fsm.Spec]bool // the specs that were read so far
}

// newJobSearch returns nil for an empty text.
func newJobSearch(text string, isOperator bool) *jobSearch {
	if text == "" {
		return nil
	}
	longest := ""
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return !unicode.In(r, unicode.Letter, unicode.Number, unicode.Mark) }) {
		if len(word) > len(longest) {
			longest = word
		}
	}
	return &jobSearch{phraseOf(text), phraseOf(longest), isOperator, map[*fsm.Spec]bool{}}
}

// readSpecs searches the specs of all jobs without the ledger's lock, because each may have thousands of files. A stored spec never changes.
func (s *jobSearch) readSpecs(l ledgerAccess) {
	var specs []*fsm.Spec
	l.views.Ledger.Read(func(state *fsm.State) {
		for j := range state.Jobs.NewestFirst {
			specs = append(specs, j.Spec)
		}
	})
	for _, spec := range specs {
		s.isInSpec(spec)
	}
}

func (s *jobSearch) finds(j *fsm.Job) bool { return s.isInSpec(j.Spec) || s.text.describes(j) }

func (s *jobSearch) isInSpec(stored *fsm.Spec) bool {
	hit, isKnown := s.hits[stored]
	if !isKnown {
		spec := &stored.Spec
		hit = s.text.isIn(spec.Name) || s.isInFiles(spec) || s.isInValues(spec) || s.isInCommand(spec)
		s.hits[stored] = hit
	}
	return hit
}

// isInFiles searches the names of the input files. A viewer sees only those that are items, and no items of a job with secrets.
func (s *jobSearch) isInFiles(spec *task.Spec) bool {
	inFiles := func(files []task.File) bool {
		return slices.ContainsFunc(files, func(f task.File) bool { return s.text.isIn(task.WithoutParamsDir(f.Name)) })
	}
	inItems := slices.ContainsFunc(spec.Stages, func(st task.StageSpec) bool { return inFiles(st.ItemFiles) })
	if !s.isOperator {
		return inItems && !origin.HasSecrets(spec)
	}
	inOthers := func(st task.StageSpec) bool { return inFiles(st.Files) || inFiles(st.OwnFiles.Files) }
	return inItems || inFiles(spec.Files) || slices.ContainsFunc(spec.Stages, inOthers)
}

// mayBeInValues rules out most jobs quickly. It reads secrets too, so it is not for viewers: the time of an answer would tell them one.
func (s *jobSearch) mayBeInValues(spec *task.Spec) bool {
	hasWord := func(p task.Param) bool { return p.Given && (s.word.isIn(p.Name) || s.word.isIn(p.Value)) }
	return !s.isOperator || slices.ContainsFunc(spec.Params, hasWord)
}

// isInValues searches the values that a job got, written as in a list of jobs: input=a.mkv crf=28.
func (s *jobSearch) isInValues(spec *task.Spec) bool {
	if !s.mayBeInValues(spec) {
		return false
	}
	var values []string
	for _, p := range spec.Params {
		if p.Given && !origin.MayBeSecret(p) {
			values = append(values, p.Name+"="+p.Shown())
		}
	}
	return s.text.isIn(strings.Join(values, " "))
}

// isInCommand searches the command of a job, which only operators see.
func (s *jobSearch) isInCommand(spec *task.Spec) bool {
	if !s.isOperator || len(spec.Stages) != 1 {
		return false
	}
	written := origin.Of(spec)
	if !s.word.isIn(written.Line) && !slices.ContainsFunc(spec.Stages[0].Command, s.word.isIn) {
		return false
	}
	command := written.Command()
	return s.text.isIn(command) && !origin.MayBeSecret(task.Param{Type: task.ParamText, Value: command})
}
