package jobfile

import (
	"slices"
	"strconv"
	"strings"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
	"lanjobs/task/format/legacy"
)

// formerKeys are the keys of version 0.0.1 that the parser refuses. Releases up to 0.13.0 have accepted and stored them.
var formerKeys = []string{"idempotency_window", "jobs", "misfire", "misfire_grace", "run_all_max", "wake", "permanent_on", "elsewhere_on"}

// Migrated returns the text of a stored job file in today's keys, with the same meaning. A text without former keys stays as it is.
func Migrated(stored string) string {
	if !slices.ContainsFunc(formerKeys, func(name string) bool { return mayHaveKey(stored, name) }) {
		return stored
	}
	return rewritten(stored, func(e editor, root *yaml.Node) {
		rename(root, "idempotency_window", "key_window")
		migrateJobs(root)
		migrateMisfire(valueOf(root, "schedule"))
		migrateExitCodes(root)
		e.migrateWake(root)
	})
}

// mayHaveKey reports whether a colon follows a name anywhere in a text. It is much faster than the parser.
func mayHaveKey(text, name string) bool {
	for {
		_, rest, found := strings.Cut(text, name)
		if !found || strings.HasPrefix(strings.TrimLeft(rest, "\"' \t\r\n"), ":") {
			return found
		}
		text = rest
	}
}

// rename renames a key of a map, and returns its value. It returns nil if the map lacks the former key, or has today's too.
func rename(n *yaml.Node, former, today string) *yaml.Node {
	at := placeIn(n, former)
	if at < 0 || placeIn(n, today) >= 0 {
		return nil
	}
	n.Content[at-1].Value = today
	return n.Content[at]
}

// migrateJobs turns the map jobs into the list stages.
func migrateJobs(root *yaml.Node) {
	jobs := valueOf(root, "jobs")
	if jobs == nil || jobs.Kind != yaml.MappingNode || rename(root, "jobs", "stages") == nil {
		return
	}
	var stages []*yaml.Node
	for pair := range slices.Chunk(jobs.Content, 2) {
		name, stage := pair[0], pair[1]
		stage.HeadComment = name.HeadComment
		stage.Content = slices.Insert(stage.Content, 0, plainNode("name"), textNode(name.Value))
		if len(stages) > 0 {
			startAtOnce(stage)
		}
		stages = append(stages, stage)
	}
	jobs.Kind = yaml.SequenceNode
	jobs.Tag = "!!seq"
	jobs.Content = stages
}

// startAtOnce keeps a stage without needs from waiting for the stage before it.
func startAtOnce(stage *yaml.Node) {
	if valueOf(stage, "needs") == nil {
		add(stage, "needs", listNode())
	}
}

// migrateMisfire renames the keys about missed runs. times is the value of schedule, or nil.
func migrateMisfire(times *yaml.Node) {
	if times == nil {
		return
	}
	rename(times, "misfire_grace", "missed_within")
	if misfire := rename(times, "misfire", "missed"); misfire != nil {
		misfire.Value = string(legacy.Missed(misfire.Value))
	}
	missed := valueOf(times, "missed")
	if missed == nil || missed.Value == string(task.MissedOnce) || missed.Value == string(task.MissedSkip) {
		remove(times, "run_all_max") // it had no effect there, and missed_max is refused
	}
	rename(times, "run_all_max", "missed_max")
}

// migrateExitCodes replaces retry.permanent_on and retry.elsewhere_on. A stage inherits each list by itself, but exit_codes only as a whole.
func migrateExitCodes(root *yaml.Node) {
	top := replaceExitLists(root, exitLists{legacy.DefaultPermanent, legacy.DefaultElsewhere})
	stages, _ := stagesOf(root)
	for _, stage := range stages {
		replaceExitLists(stage, top)
	}
}

// exitLists has the values of retry.permanent_on and retry.elsewhere_on.
type exitLists struct{ permanent, elsewhere []int }

// replaceExitLists writes exit_codes for the lists of the top level or a stage, and returns the lists that count there.
func replaceExitLists(part *yaml.Node, inherited exitLists) exitLists {
	retry := valueOf(part, "retry")
	if retry == nil {
		return inherited
	}
	lists := inherited
	hasPermanent := takeCodes(retry, "permanent_on", &lists.permanent)
	hasElsewhere := takeCodes(retry, "elsewhere_on", &lists.elsewhere)
	if !hasPermanent && !hasElsewhere {
		return inherited
	}
	codes := mapNode(yaml.FlowStyle)
	for _, rule := range legacy.ExitCodes(lists.permanent, lists.elsewhere) {
		span := strconv.Itoa(rule.From)
		if rule.To > rule.From {
			span += "-" + strconv.Itoa(rule.To)
		}
		codes.Content = append(codes.Content, wordNode(span), plainNode(string(rule.Means)))
	}
	if len(retry.Content) == 0 && rename(part, "retry", "exit_codes") != nil {
		*retry = *codes
	} else {
		add(part, "exit_codes", codes)
	}
	return lists
}

// takeCodes moves a list of exit codes from the map retry into codes, and reports whether it has. A list with a parameter stays, so that the
// parser refuses it and names today's key.
func takeCodes(retry *yaml.Node, name string, codes *[]int) bool {
	list := valueOf(retry, name)
	if list == nil {
		return false
	}
	var found []int
	for _, entry := range list.Content {
		code, isNumber := integer(entry.Value)
		if !isNumber {
			return false
		}
		found = append(found, code)
	}
	*codes = found
	remove(retry, name)
	return true
}

// migrateWake replaces schedule.wake by the stage of legacy.AddWake. That stage inherits nothing: it must not wait for the machine that it
// wakes, for example. So the other stages get the keys of the top level.
func (e editor) migrateWake(root *yaml.Node) {
	machines := valueOf(root, "schedule", "wake")
	remove(valueOf(root, "schedule"), "wake")
	if machines == nil || len(machines.Content) == 0 {
		return
	}
	stages, stageNames := stagesOf(root)
	if stages[0] == root {
		stages[0] = mapNode(0, plainNode("name"), textNode(task.DefaultStage))
		moveOwnFiles(valueOf(root, "files"), stages[0])
	}
	startAtOnce(stages[0])
	for pair := range slices.Chunk(slices.Clone(root.Content), 2) {
		k := find(schema, pair[0].Value)
		if k == nil || k.in != inWork || slices.Contains(harmlessToWake, k.name) {
			continue
		}
		for _, stage := range stages {
			inherit(stage, k, e.parser.spelledOut(pair[1]))
		}
		remove(root, k.name)
	}
	wake := treeOf(wakeStage)
	valueOf(wake, "shards", "items").Content = task.Map(machines.Content, func(n *yaml.Node) *yaml.Node { return textNode(n.Value) })
	wake.Content = slices.Insert(wake.Content, 0, plainNode("name"), textNode(legacy.WakeName(stageNames)))
	list := &yaml.Node{Kind: yaml.SequenceNode, Tag: "!!seq", Content: slices.Insert(stages, 0, wake)}
	e.put(root, "", setting{path: []string{"stages"}, value: list})
}

// wakeStage is the stage that replaces schedule.wake, without its name and its machines.
const wakeStage = `shards: {items: []}
command: [lanjobs, node, wake, "${LANJOBS_ITEM}"]
exit_codes: {1-255: ok}`

// isFormerWake reports whether a stage is that of migrateWake. It is no part of the job's work, so only a --set that names it changes it.
func isFormerWake(stage *yaml.Node) bool {
	own := treeOf(wakeStage)
	isAsMigrated := func(key string) bool {
		value := valueOf(stage, key)
		return value != nil && sameValue(value, valueOf(own, key))
	}
	return isAsMigrated("command") && isAsMigrated("exit_codes")
}

// harmlessToWake are the keys that stay at the top level. They do not change the stage that wakes, and some stages may not have them as their own.
var harmlessToWake = []string{"files", "shell", "missing_workdir", "image_args", "setup_files"}

// moveOwnFiles moves the patterns with a placeholder from the files of the top level, which may be nil, into a stage.
func moveOwnFiles(files, stage *yaml.Node) {
	isOwn := func(pattern *yaml.Node) bool { return mayHavePlaceholder(pattern.Value) }
	if files == nil || !slices.ContainsFunc(files.Content, isOwn) {
		return
	}
	own := listNode()
	own.Content = slices.DeleteFunc(slices.Clone(files.Content), func(pattern *yaml.Node) bool { return !isOwn(pattern) })
	files.Content = slices.DeleteFunc(files.Content, isOwn)
	add(stage, "files", own)
}

// inherit writes into a stage what it inherits from the value of a key at the top level.
func inherit(stage *yaml.Node, k *key, top *yaml.Node) {
	own := valueOf(stage, k.name)
	checkpointFiles := valueOf(stage, "checkpoint_files")
	switch {
	case k.name == "checkpoint_every" && checkpointFiles != nil && len(checkpointFiles.Content) == 0: // see builder.checkpointEvery
	case own == nil:
		add(stage, k.name, top)
	case top.Kind == yaml.MappingNode && (k.kind == kindMap || k.name == "env"):
		if k.name == "resources" && (valueOf(own, "gpu") != nil || valueOf(own, "gpu_memory") != nil) { // see gpuOf
			remove(top, "gpu")
			remove(top, "gpu_memory")
		}
		for pair := range slices.Chunk(own.Content, 2) {
			if at := placeIn(top, pair[0].Value); at >= 0 {
				top.Content[at] = pair[1]
			} else {
				top.Content = append(top.Content, pair...)
			}
		}
		*own = *top
	}
}

// add appends a key to a map.
func add(n *yaml.Node, name string, value *yaml.Node) {
	n.Content = append(n.Content, plainNode(name), value)
}

// plainNode returns a node for a key or a fixed word, which needs no quotes.
func plainNode(word string) *yaml.Node {
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: word}
}

func listNode() *yaml.Node {
	return &yaml.Node{Kind: yaml.SequenceNode, Tag: "!!seq", Style: yaml.FlowStyle}
}

func mapNode(style yaml.Style, content ...*yaml.Node) *yaml.Node {
	return &yaml.Node{Kind: yaml.MappingNode, Tag: "!!map", Style: style, Content: content}
}
