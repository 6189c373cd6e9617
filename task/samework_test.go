package task

import (
	"reflect"
	"slices"
	"testing"
)

func TestEveryFieldSaysWhetherItMakesOtherWork(t *testing.T) {
	specNames := slices.DeleteFunc(fieldNames[Spec](""), func(name string) bool { return name == "Stages" || name == "Home" })
	wantRows(t, "specRows", specRows, append(specNames, fieldNames[Home]("Home.")...))
	wantRows(t, "stageRows", stageRows, fieldNames[StageSpec](""))
}

func fieldNames[T any](prefix string) (names []string) {
	for field := range reflect.TypeFor[T]().Fields() {
		names = append(names, prefix+field.Name)
	}
	return names
}

func wantRows(t *testing.T, table string, rows []fieldRow, fields []string) {
	for _, name := range fields {
		others := slices.DeleteFunc(slices.Clone(rows), func(row fieldRow) bool { return row.field == name })
		if len(rows)-len(others) != 1 {
			t.Errorf("%s in task/samework.go needs exactly one row for the field %s", table, name)
		}
	}
}
