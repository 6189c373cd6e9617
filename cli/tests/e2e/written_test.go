//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
)

func TestProcWrittenFilesAreKeptApartFromInputsAndResults(t *testing.T) {
	t.Parallel()
	f := newRetryFolder(t)
	f.write("src.yaml", `name: src
stages:
- {name: login, run: echo secret > key.json}
- {name: work, run: echo answer > out.json, results: [out.json]}
`)
	f.wantCommand("submit --wait src.yaml", exit.Done, "outside any results")
	f.wantCommand("get src", exit.Done)
	f.wantFile("written/login/0/key.json", "secret\n")

	mine := filepath.Join("failed", "2026", "11")
	if err := os.MkdirAll(filepath.Join(f.Dir, mine), 0o755); err != nil {
		t.Fatal(err)
	}
	f.write(filepath.Join(mine, "mail.json"), "mail\n")
	if got, want := f.Must(f.node, "run", "-k", "--each", "**/{key,mail}.json", "--", "cat", "{}"), "mail"; got != want {
		t.Errorf("** has matched files with the text %q, want only the user's own, with %q", got, want)
	}

	f.write("collect.yaml", "name: collect\nresults: [all.txt]\nrun: lanjobs get src; find . -name '*.json' -exec cat {} + > all.txt\n")
	f.wantCommand("run collect.yaml", exit.Done)
	f.wantFile("all.txt", "answer\n")
}

func TestProcWrittenFilesBeyondTheLimitAreNotLostInSilence(t *testing.T) {
	t.Parallel()
	f := newRetryFolder(t)
	f.write("many.yaml", fmt.Sprintf("name: many\nrun: seq %d | xargs touch\n", task.MaxResults+1))
	f.wantCommand("submit --wait -q many.yaml", exit.Done, "not all that many wrote was kept")
	f.wantCommand("get -q many", exit.Bad, "not all that many wrote was kept")
}
