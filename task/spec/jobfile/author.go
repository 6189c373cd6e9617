package jobfile

import (
	"slices"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task/text/names"
)

// This file words an error for somebody who has typed flags or filled in a form, and has never seen the job file.

// TimesFrom says where a person has entered the times of a schedule.
type TimesFrom uint8

// The values of TimesFrom.
const (
	FromKeys         TimesFrom = iota // the job file, or --set
	FromScheduleFlag                  // --schedule; Options.Set has its value
	FromForm                          // the dashboard; Options.Set has the times and their zone
)

var keysOfScheduleFlag = []string{"schedule.cron", "schedule.every", "schedule.at"}

// show returns a value of Options.Set as the person has entered it.
func (t TimesFrom) show(flag typedFlag) string {
	isWhen := slices.Contains(keysOfScheduleFlag, flag.key)
	switch {
	case t == FromScheduleFlag && isWhen:
		return "--schedule " + flag.shownValue()
	case t == FromForm && (isWhen || flag.key == "schedule.timezone"):
		return flag.shownValue()
	}
	return flag.String()
}

// flagOfList names the flags whose patterns a job file that is made from flags has as they were typed.
var flagOfList = map[string]string{"shards.files": "--each", "files": "--files", "setup_files": "--setup-files"}

// refuseEntry records an error about an entry of the list with the given key. If a flag has made that list, the message and the path of
// the error name the flag.
func (d *diagnostics) refuseEntry(n *yaml.Node, path, key, fault, suggestion string) {
	flag, hasFlag := flagOfList[key]
	isFromFlag := hasFlag && d.fromFlags && !d.isSet(n)
	if !isFromFlag {
		d.addAt(n, path, key+": "+fault, suggestion)
		return
	}
	d.add(place{line: n.Line, column: n.Column}, flag, flag+" "+fault, suggestion)
	d.blame(path)
}

// refuseFile is refuseEntry for the name or pattern of a file.
func (d *diagnostics) refuseFile(path, key, name, fault, suggestion string) {
	d.refuseEntry(d.places[path], path, key, names.Quote(name)+" "+fault, suggestion)
}
