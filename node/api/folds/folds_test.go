package folds

import (
	"slices"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
)

func TestShortListHasOneRowForEachFrequentSchedule(t *testing.T) {
	var lines []*line
	add := func(f family, values, runs int) {
		for range values {
			lines = append(lines, &line{family: f, count: runs, latest: &fsm.Job{Spec: &fsm.Spec{}}})
		}
	}
	add(family{name: "announce", schedule: "announce"}, 100, 1)
	add(family{name: "sensor", schedule: "sensor"}, 1, 100)
	add(family{name: "film"}, 2, 1)
	add(family{name: "import"}, 4, 1)

	rows := limitFrequent(limitFamilies(lines, 5), 5)
	names := task.Map(rows, func(l *line) string { return l.name })
	if !slices.Equal(names, []string{"announce", "sensor", "film", "film", "import"}) {
		t.Errorf("the rows are %v", names)
	}
	similar := task.Map(rows, func(l *line) int { return len(l.similar) })
	if !slices.Equal(similar, []int{99, 0, 0, 0, 3}) {
		t.Errorf("the rows count %v more of their names", similar)
	}
}
