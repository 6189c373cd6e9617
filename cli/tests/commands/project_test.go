package commands

import (
	"net/http"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestJobWithReportsNamesItsProject(t *testing.T) {
	newMachine := func() *fakeMachine {
		b := newFakeMachine(t)
		b.api.Reply(apitype.FindMissingFiles, func(*http.Request) apitype.MissingView { return apitype.MissingView{} })
		return b
	}
	projectOf := func(b *fakeMachine, code string) task.Sum {
		b.write("test.sh", code)
		return quick(t, b, "--files", "test.sh", "--reports", "junit.xml", "--", "sh", "test.sh").Home.Project
	}
	shop, blog := newMachine(), newMachine()
	red, green, other := projectOf(shop, "false"), projectOf(shop, "true"), projectOf(blog, "true")
	if red != green || green == other {
		t.Errorf("one folder is %q and then %q, and another is %q", red, green, other)
	}
}
