package notify

import (
	"encoding/json"
	"io"
	"net/http"
	"testing"
)

func TestTestFailsIfNtfyWouldShowJSON(t *testing.T) {
	s := sender(answer(404, "{}"), func(r *http.Request) (*http.Response, error) {
		text, _ := io.ReadAll(r.Body)
		if r.URL.Query().Has("tpl") {
			text = []byte("the result of a template")
		}
		published, _ := json.Marshal(map[string]string{"event": "message", "topic": "backups", "message": string(text)})
		return answer(200, string(published))(r)
	})
	expect(t, s, "http://nas:2586/backups", aTest, "ntfy:// instead of http://, and add ?scheme=http")
	expect(t, s, "https://nas/backups", aTest, "ntfy:// instead of https://")
	expect(t, s, "https://nas/backups?tpl=yes", aTest, "")
	expect(t, s, "http://nas:2586/backups", backupFailed, "")
}
