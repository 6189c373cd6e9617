package joining

import (
	"errors"
	"strconv"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
)

// levelRefusal matches the words with which every release refuses a machine that does not work at the cluster's level.
var levelRefusal = lazy.Regexp(`but (cluster ".*") runs (.*) \(level (\d+)\) on every machine`)

// explainOldCluster replaces the refusal of a cluster that is too old for this version, which cannot know how to upgrade to it. It returns
// other errors as they are.
func explainOldCluster(err error) error {
	if !errors.Is(err, task.ErrConflict) {
		return err
	}
	match := levelRefusal().FindStringSubmatch(err.Error())
	if match == nil {
		return err
	}
	cluster, version := match[1], match[2]
	level, _ := strconv.Atoi(match[3]) // a number that is too large is not too old
	if !task.TooOld(level) {
		return err
	}
	return task.OldClusterProblem("a machine of "+cluster, version)
}
