package api

import (
	"encoding/json"
	"fmt"
	"testing"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestContentsEndBeforeTheFirstLostFile(t *testing.T) {
	c := newCluster(t)
	fileOf := func(text string) task.File { return task.File{Size: int64(len(text)), Sum: filestore.SumOfText(text)} }
	for _, text := range []string{"one", "two"} {
		c.ask("PUT", fmt.Sprintf("/v1/files/%s?size=%d", fileOf(text).Sum, len(text)), text).ok(nil)
	}
	body, _ := json.Marshal(apitype.FilesBody{Files: task.Map([]string{"two", "one", "two", "lost", "one"}, fileOf)})
	if got, want := c.ask("POST", "/v1/files/contents", string(body)).ok(nil).body, "twoonetwo"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	c.ask("POST", "/v1/files/contents", `{"files": [{"size": 3}]}`).problem(400, "invalid", "SHA-256")
}
