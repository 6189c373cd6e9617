package notify

import (
	"strings"
	"testing"
)

func TestTeamsGetsACardAndTheFieldsOfAWebhook(t *testing.T) {
	for _, kind := range []string{"teams", "teams://"} {
		got := deliver(t, channels[kind], backupFailed, "")
		if got.URL.Query().Get("sig") != "s3cretSig" {
			t.Errorf("%s: the request went to %s", kind, got.URL)
		}
		for _, part := range []string{
			`"type":"message","attachments":[{"contentType":"application/vnd.microsoft.card.adaptive","content":{"type":"AdaptiveCard"`,
			`"text":"home: backup failed, exit 12 on nas","weight":"bolder"`, `"kind":"opened"`, `"alerts":[{"id":"a17"`,
		} {
			if !strings.Contains(got.body, part) {
				t.Errorf("%s did not get %s but\n%s", kind, part, got.body)
			}
		}
	}
	s := sender(answer(404, "{}"), answer(202, ""))
	expect(t, s, channels["teams://"]+"&color=red", aTest, "")
	expect(t, s, channels["teams://"]+"&color=pink", aTest, "accent")
	expect(t, s, "teams://?host=https://a.logic.azure.com/workflows/x?api-version=1&sig=y", aTest, "no complete workflow")
}
