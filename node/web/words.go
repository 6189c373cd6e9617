package web

import (
	"fmt"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/lazy"
)

// This file says in a person's words what the API says for programs.

// onlyStage is the name of the stage of a job file without stages. Its author has never typed it.
const onlyStage = "main"

// taskNumbers names shards by their numbers, as in "tasks 3,7-9 of encode".
func taskNumbers(stage, numbers string) string {
	name := "task " + numbers
	if strings.ContainsAny(numbers, ",-") {
		name = "tasks " + numbers
	}
	if stage == onlyStage {
		return name
	}
	return name + " of " + stage
}

var tasksOfOnlyStage = lazy.Regexp(`^([^"]*?\d+ of \d+ (?:tasks|items)) of (?:stage )?` + onlyStage + `([ ,;:]|$)`)

// prose returns a sentence of the API with "task" for "shard", and without the name of the only stage.
func prose(sentence string) string {
	if strings.HasPrefix(sentence, "shard ") && strings.Contains(sentence, " of job ") { // an alert about one task, as an older leader has stored it
		sentence = "task" + strings.Replace(sentence[len("shard"):], ": other shards", ": other tasks", 1)
	}
	sentence = strings.ReplaceAll(sentence, " tasks done)", " tasks ended)") // that count includes failed tasks, and "done" on a page does not
	return tasksOfOnlyStage().ReplaceAllString(apitype.ForPeople(sentence), "$1$2")
}

// readerLabel is the name of the label that marks a job whose output somebody reads. No person has set it.
const readerLabel = "lanjobs/output"

// videoPart matches an item of the recipe video. Its second cell only repeats the number of frames, as a weight.
var videoPart = lazy.Regexp(`^(part \d+ \(frames \d+-\d+\)),\d+$`)

// itemText returns an item as a page names it.
func itemText(item string) string { return videoPart().ReplaceAllString(item, "$1") }

// groupName names some tasks by their numbers, and adds their first items.
func groupName(g *apitype.TaskGroup) string {
	name := taskNumbers(g.Stage, clip.End(g.Shards, maxItem))
	if len(g.Items) == 0 {
		return name
	}
	items := strings.Join(task.Map(g.Items, func(item string) string { return clip.Middle(itemText(item), maxItem) }), ", ")
	if more := g.ItemCount - len(g.Items); more > 0 {
		items += fmt.Sprintf(" and %d more", more)
	}
	return name + " (" + items + ")"
}

var loginID = lazy.Regexp(` \(c[0-9a-f]{11}\)`)

// person returns who has done something, without the id of the login. The audit log has that id.
func person(by string) string { return loginID().ReplaceAllString(by, "") }
