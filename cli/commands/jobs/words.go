package jobs

import (
	"strings"

	"lanjobs/cli/command"
	"lanjobs/task/text/lazy"
)

// The sentences of the API say "shard" and "dead", and scripts look for those words. A person reads "task" and "failed".

// taskWord returns what standard output calls a shard.
func taskWord(c *command.Call) string {
	if c.Screen.CalmOut() {
		return "task"
	}
	return "shard"
}

// explanation returns a sentence of the API for standard output.
func explanation(c *command.Call, sentence string) string {
	if c.Screen.CalmOut() {
		return inPlainWords(sentence)
	}
	return sentence
}

var (
	// shardInProse matches the word where the API uses it, and not in a name such as shards.from or shard_key.
	shardInProse = lazy.Regexp(`((?:^|[ (])(?:\d+|the|its|this|one|no|own|many|finished|failed) )shard(s?(?:[ ,;)]|\.?$))`)
	failedShards = lazy.Regexp(`^([\w ]*: )?(\d+ of \d+) shards of `)
	deadShards   = lazy.Regexp(`^(\d+) dead shard`)
)

// inPlainWords rewrites a sentence of the API. One about a failure goes on with the user's own text, so only its start changes.
func inPlainWords(sentence string) string {
	switch {
	case sentence == "dead", strings.HasPrefix(sentence, "dead: "):
		return "failed" + strings.TrimPrefix(sentence, "dead")
	case failedShards().MatchString(sentence), strings.HasPrefix(sentence, "failed: "):
		return failedShards().ReplaceAllString(sentence, "${1}${2} tasks of ")
	}
	sentence = deadShards().ReplaceAllString(sentence, "${1} failed task")
	return shardInProse().ReplaceAllString(sentence, "${1}task${2}")
}
