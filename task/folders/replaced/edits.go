package replaced

import (
	"path"
	"slices"
	"strings"
)

// A file that has changed while a task ran was edited by that task, or by a person at the same time. Nobody can tell which, so it is kept.
// But if the tasks of a stage change it again and again, each copy takes the place of the one before.

// Editor stands for the tasks of one stage, in all jobs of the same name.
type Editor string

// EditorOf returns the Editor of a stage.
func EditorOf(job, stage string) Editor { return Editor(idOf(job + "/" + stage)) }

// editNote is a note at the top of the store. FILE.EDITOR.SUM says that a task has left a file with some content, for other machines that
// share the workdir. FILE.EDITOR.SUM.DAY says that the copy of that day gives way to the next one.
type editNote struct {
	file   string // the id of its name
	editor Editor
	sum    string // the id of its checksum
	day    string
}

func noteOf(v Version, by Editor) editNote {
	return editNote{file: idOf(v.Name), editor: by, sum: idOf(string(v.Sum))}
}

func (n editNote) isCopy() bool { return n.day != "" }

func (n editNote) path() string {
	return path.Join(notesDir, strings.TrimSuffix(strings.Join([]string{n.file, string(n.editor), n.sum, n.day}, "."), "."))
}

func (s *store) editNotes() (notes []editNote) {
	for _, name := range s.list(notesDir) {
		parts := append(strings.SplitN(name, ".", 4), "")
		if len(parts) >= 4 {
			notes = append(notes, editNote{file: parts[0], editor: Editor(parts[1]), sum: parts[2], day: parts[3]})
		}
	}
	return notes
}

func (s *store) dropNotes(drop func(editNote) bool) {
	for _, n := range s.editNotes() {
		if drop(n) {
			s.removeEmpty(n.path())
		}
	}
}

// keepEdit keeps a copy of a version that has changed while a task of an editor ran. It deletes the editor's earlier copy of that file.
func (w Workdir) keepEdit(v Version, by Editor) (Kept, error) {
	s, err := create(w.Root)
	if err != nil {
		return Kept{}, err
	}
	defer s.close()
	note := noteOf(v, by)
	earlier := s.editNotes()
	kept, isNew, err := w.keepOnce(s, v)
	if err != nil || !isNew {
		return w.keptAs(kept, false), err
	}
	note.day = dayOf(kept)
	_ = s.addNote(note.path()) // without it, this copy stays
	for _, old := range earlier {
		isSameSeries := old.isCopy() && old.file == note.file && old.editor == by
		if isSameSeries && old != note {
			s.dropCopy(v.Name, old)
		}
	}
	return w.keptAs(kept, true), nil
}

// dropCopy deletes the copy that a note names, unless that has another content by now.
func (s *store) dropCopy(name string, n editNote) {
	there, err := read(s.Root, path.Join(n.day, name))
	if err == nil && idOf(string(there.Sum)) == n.sum {
		_ = s.remove(File{Day: n.day, Name: name, Size: there.Size, Owner: User}) // it may belong to another user
	}
	s.removeEmpty(n.path())
}

// NoteLeft notes how a task has left some files: the edited ones, and the names of those that it is known not to have edited. The last copy
// of such a file then stays, because a person may have made that edit. If nothing is kept in the workdir yet, NoteLeft writes nothing.
func (w Workdir) NoteLeft(by Editor, edited []Version, unedited []string) {
	s, err := open(w.Root)
	if err != nil {
		return
	}
	defer s.close()
	var editedIDs, uneditedIDs []string
	for _, v := range edited {
		editedIDs = append(editedIDs, idOf(v.Name))
	}
	for _, name := range unedited {
		uneditedIDs = append(uneditedIDs, idOf(name))
	}
	s.dropNotes(func(n editNote) bool {
		isOutdated := !n.isCopy() && slices.Contains(editedIDs, n.file)
		return n.editor == by && (isOutdated || slices.Contains(uneditedIDs, n.file))
	})
	for _, v := range edited {
		_ = s.addNote(noteOf(v, by).path()) // without it, another machine keeps one more copy
	}
}

// LeftBy returns the editor whose task has left a version, or "" if no note says so.
func (w Workdir) LeftBy(v Version) Editor {
	s, err := open(w.Root)
	if err != nil {
		return ""
	}
	defer s.close()
	for _, n := range s.editNotes() {
		if n == noteOf(v, n.editor) {
			return n.editor
		}
	}
	return ""
}
