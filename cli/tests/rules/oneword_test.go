package rules

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"lanjobs/cli/tests/repo"
)

var (
	// shardAsName matches the word as a flag, as a key of a job file or of JSON, and in a sentence that names such a key.
	shardAsName = regexp.MustCompile(`--shards|"shards?"|\bshards?(:|=|\.\w)|(except|slots,) shards,|files or shards`)
	shardAsWord = regexp.MustCompile(`\b[Ss]hards?\b`)
)

// Users meet one word, task. Shard stays in the names that releases have fixed.
func TestHelpAndRecordedOutputsSayTask(t *testing.T) {
	for _, pattern := range []string{
		"cli/testdata/golden/*.txt",
		"cli/tests/commands/testdata/golden/*.txt",
		"cli/tests/e2e/testdata/screens/*.txt",
		"cli/topics/*.txt",
		"node/leader/why/testdata/*.txt",
		"task/spec/jobfile/testdata/help/*.txt",
	} {
		files, err := filepath.Glob(filepath.Join(repo.Root, pattern))
		if err != nil || len(files) == 0 {
			t.Fatalf("no file matches %s: %v", pattern, err)
		}
		for _, file := range files {
			for i, line := range strings.Split(repo.ReadText(t, file), "\n") {
				if shardAsWord.MatchString(shardAsName.ReplaceAllString(line, "")) {
					t.Errorf("%s:%d says shard; write task: %s", file, i+1, line)
				}
			}
		}
	}
}
