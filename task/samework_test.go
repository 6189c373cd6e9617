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
	for _, row := range rows {
		i := slices.Index(fields, row.field)
		if i < 0 {
			t.Errorf("%s in task/samework.go has a row for %s, which is no field or has a row already", table, row.field)
			continue
		}
		fields = slices.Delete(fields, i, i+1)
	}
	for _, name := range fields {
		t.Errorf("%s in task/samework.go needs a row for the field %s", table, name)
	}
}
