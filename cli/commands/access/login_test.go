package access

import (
	"strings"
	"testing"
)

// TestClientNames: names of users may have characters that clusters do not accept.
func TestClientNames(t *testing.T) {
	for user, want := range map[string]string{"anna": "anna@", "": "somebody@", `PC\Anna Smith`: `PC\Anna-Smith@`, "a\x1bb\xff": "a-b-@"} {
		if got := clientName(user, "laptop"); !strings.HasPrefix(got, want) {
			t.Errorf("%q: %q, want %s…", user, got, want)
		}
	}
}
