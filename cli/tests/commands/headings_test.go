package commands

import (
	"net/http"
	"slices"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestTableInAnotherScriptKeepsItsHeadings(t *testing.T) {
	b := newFakeMachine(t)
	b.write("t.csv", "样本,Größe\na,b\n")
	want := []string{"样本", "grosse"}
	if got := quick(t, b, "--csv", "t.csv", "--", "echo", "{样本}").Stages[0].Headings; !slices.Equal(got, want) {
		t.Errorf("got the headings %q, want %q", got, want)
	}
}

func TestUpdateOfAJobWithoutHeadingsSendsTheFilesOfTheNamedColumn(t *testing.T) {
	b := newUpdateMachine(t, "version", "t.csv", "样本,文件1\na.txt,b.txt\n", "a.txt", "other", "b.txt", "wrong")
	b.api.Reply(apitype.OfferFiles, func(*http.Request) task.Home { return task.Home{} })
	b.api.Reply(apitype.FindMissingFiles, func(*http.Request) apitype.MissingView { return apitype.MissingView{} })
	b.expect(exit.Done, "run", "--detach", "--name", "score", "--csv", "t.csv", "--files", "{文件1}", "--", "cat", "{文件1}")
	b.api.jobs[0].spec.Stages[0].Headings = nil // as 0.9.0 has stored it
	b.save("b.txt", "right")
	b.expect(exit.Done, "retry", "score", "--update")
	if got := b.sent.Stages[0].FilesAt(0); len(got) != 1 || got[0].Name != "b.txt" {
		t.Errorf("the row gets %v", got)
	}
}
