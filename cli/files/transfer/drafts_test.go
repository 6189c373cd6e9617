package transfer

import (
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"lanjobs/node/files/filestore"
	"lanjobs/task/format/apitype"
)

func TestSweepTakesOnlyTheDraftsOfEndedCommands(t *testing.T) {
	h := newHome(t)
	root, err := os.OpenRoot(h.into)
	h.must(err)
	running := &destFolder{Root: root}
	running.lock()
	defer running.close()
	const checkpointDraft, usersFile = ".lanjobs-CHECKPOINT.part", ".lanjobs-my-notes.txt"
	want := []string{draftName(running.owner, "small"), resumableName("earlier"), checkpointDraft, usersFile}
	for _, name := range append(want, lockName("KILLED"), draftName("KILLED", "small"), draftName("UNLOCKED", "small")) {
		h.put(name, "")
	}
	h.put(draftName("KILLED", "large"), strings.Repeat("x", maxSmallSize+1))
	sweepDrafts(root)
	want = sortedSet(append(want, lockName(running.owner), resumableName("large")))
	if got := h.hidden(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestLargeDraftOfAKilledCommandIsResumed(t *testing.T) {
	h := newHome(t)
	begun := strings.Repeat("x", maxSmallSize+1)
	v := apitype.ResultView{Stage: "main", Name: "video", Size: int64(len(begun + "end")), Sum: filestore.SumOfText(begun + "end")}
	h.put(draftName("KILLED", (&incoming{ResultView: v}).key()), begun)
	h.api.HandleRaw(apitype.DownloadResult.Request, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "end") })
	h.must(h.get([]apitype.ResultView{v})[0])
	if got := h.read("video"); got != begun+"end" || len(h.hidden()) > 0 {
		t.Errorf("got %d bytes beside %v, want %d bytes and no hidden file", len(got), h.hidden(), v.Size)
	}
}

func TestLargeDraftOfAFileThatIsThereIsRemoved(t *testing.T) {
	h := newHome(t)
	begun := strings.Repeat("x", maxSmallSize+1)
	v := apitype.ResultView{Stage: "main", Name: "video", Size: int64(len(begun + "end")), Sum: filestore.SumOfText(begun + "end")}
	h.put(draftName("KILLED", (&incoming{ResultView: v}).key()), begun)
	h.put("video", begun+"end")
	h.must(h.get([]apitype.ResultView{v})[0])
	if left := h.hidden(); len(left) > 0 {
		t.Errorf("hidden files are left: %v", left)
	}
}
