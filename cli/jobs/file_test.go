package jobs

import (
	"testing"

	"lanjobs/task/jobfile"
)

// TestShowFileOfACommand: the job of "run -- COMMAND" is shown as YAML that a person could have written.
func TestShowFileOfACommand(t *testing.T) {
	text, err := asYAML(`{"command":["date","-u"],"name":"date","workdir":"/tmp"}`)
	if want := "name: date\ncommand:\n  - date\n  - -u\nworkdir: /tmp\n"; err != nil || text != want {
		t.Errorf("%q, %v", text, err)
	}
	if _, diags := jobfile.Load("again.yaml", []byte(text), jobfile.Options{}); len(diags) > 0 {
		t.Error(diags)
	}
}
