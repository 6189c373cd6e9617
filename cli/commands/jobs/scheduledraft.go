package jobs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/system"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/revise"
	"lanjobs/task/system/fileop"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/plaintext"
)

// This file has the edit of a schedule as text. The draft is the file that the editor gets. It stays whenever it has a change that the
// cluster has not stored.

// text returns the schedule as a person edits it, and the ending for a file with it.
func (e *scheduleEdit) text() (text, ending string, err error) {
	file := origin.Of(e.stored).File()
	switch {
	case e.line != nil:
		return e.line.Text(), ".sh", nil
	case file == "":
		return "", "", revise.NoJobFile(e.stored.Name)
	}
	return jobfile.WithoutRecord(jobfile.Readable(file)), ".yaml", nil
}

// saveText replaces the schedule by the content of a file.
func (e *scheduleEdit) saveText(ctx context.Context, file string, data []byte) error {
	text, err := plaintext.Decode(data)
	if err != nil {
		return e.call.Usage("%s: %v; %s.", file, err, plaintext.Advice)
	}
	original, _, err := e.text()
	switch {
	case err != nil:
		return err
	case text == original:
		return e.sayUnchanged()
	case strings.TrimSpace(text) == "":
		return e.call.Usage("%s is empty. To remove the schedule: %s", file, paste.Command("lanjobs schedule rm %s", e.stored.Name))
	}
	var spec *task.Spec
	if e.line != nil {
		spec, err = e.line.WithText(ctx, text)
	} else {
		spec, err = revise.Apply(e.stored, revise.Change{Text: text})
	}
	if err != nil {
		return e.explain(file, err)
	}
	return e.explain(file, e.save(ctx, spec))
}

// inEditor lets a person edit the schedule until it is stored, or the person gives up.
func (e *scheduleEdit) inEditor(ctx context.Context) error {
	c := e.call
	editor := system.Editor(c.Machine.Getenv)
	if editor == "" && !c.CanShowProgram() {
		return c.Usage("there is no terminal for an editor. Say what changes: --schedule WHEN, --set KEY=VALUE or --on NODE")
	}
	original, ending, err := e.text()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "lanjobs-edit-") // only this user can open it; a job file may have a password
	if err != nil {
		return err
	}
	draft := filepath.Join(dir, e.stored.Name+ending)
	if err := os.WriteFile(draft, []byte(original), 0o600); err != nil {
		return errors.Join(err, fileop.RemoveAll(dir))
	}
	err = e.editDraft(ctx, editor, draft)
	typed, _ := os.ReadFile(draft) // without the file, there is nothing to keep
	if err == nil || len(typed) == 0 || string(typed) == original {
		_ = fileop.RemoveAll(dir) // the system empties its temporary folder too
		return err
	}
	c.Report.Warn("lanjobs: your text is kept. To store it as the whole schedule: %s",
		paste.Command("lanjobs schedule edit %s --file %s", e.stored.Name, draft))
	return err
}

func (e *scheduleEdit) editDraft(ctx context.Context, editor, draft string) error {
	c := e.call
	for {
		if err := system.Edit(editor, draft); err != nil {
			return &exit.Error{Code: exit.Bad, Detail: fmt.Sprintf("the editor has failed: %v. Nothing was changed.", err), Hint: "To choose another one, set the environment variable EDITOR."}
		}
		data, err := c.Input.Small(ctx, draft, task.MaxJobFileBytes)
		if err != nil {
			return err
		}
		err = e.saveText(ctx, draft, data)
		isMistake := exit.Code(err) == exit.BadUsage
		if !isMistake || !c.MayAsk() {
			return err
		}
		c.Report.Warn("%s", exit.Explain(err))
		answer, _ := c.Ask(ctx, "Edit it again? [y/N]") // without an answer, the text is kept in its file
		if !command.IsYes(answer) {
			return &exit.Error{Code: exit.BadUsage, Detail: "nothing was changed."}
		}
	}
}
