package samework

import (
	"fmt"
	"reflect"
	"testing"

	"lanjobs/task"
	"lanjobs/task/policy/speed"
	"lanjobs/task/spec/given"
)

// These three do not hash all that Spec.Only returns, so each could forget a field that the table gives to it.
func TestComparisonsFollowTheTable(t *testing.T) {
	comparisons := []struct {
		name    string
		purpose task.Purpose
		isSame  func(a, b *task.Spec) bool
	}{
		{"series.CacheKeyOf", task.ForSync, func(a, b *task.Spec) bool { return syncDigest(t, a) == syncDigest(t, b) }},
		{"speed.KeyOf", task.ForSpeed, func(a, b *task.Spec) bool { return speed.KeyOf(&a.Stages[0], "") == speed.KeyOf(&b.Stages[0], "") }},
		{"given.Same", task.ForKey, given.Same},
	}
	whole := wholeSpec(t)
	for field, changed := range withEachFieldChanged(t) {
		for _, c := range comparisons {
			isJobFile := c.purpose == task.ForKey && field == "Spec.Source"
			counts := isJobFile || whole.Only(c.purpose).Sum() != changed.Only(c.purpose).Sum()
			if notices := !c.isSame(whole, changed); notices != counts {
				t.Errorf("%s notices a change of %s: %t; but by the table it counts: %t", c.name, field, notices, counts)
			}
		}
	}
}

func TestEveryStoredSettingCountsForTheDigest(t *testing.T) {
	mayDiffer := map[string]bool{"Spec.Home": true, "Spec.Source": true, "Spec.Reader": true, "Spec.FromRun": true, "Spec.Recipe": true,
		"StageSpec.Headings": true, "StageSpec.WorkdirMounts": true, "StageSpec.WorkdirIsCallers": true}
	whole := wholeSpec(t)
	for field, changed := range withEachFieldChanged(t) {
		isStored := whole.Sum() != changed.Sum()
		if isStored && !mayDiffer[field] && whole.Only(task.ForDigest).Sum() == changed.Only(task.ForDigest).Sum() {
			t.Errorf("a schedule or an idempotency key would ignore a change of %s", field)
		}
	}
}

func wholeSpec(t *testing.T) *task.Spec {
	return specWithout(t, func(key string) bool { return key == "recipe" }) // two versions of a recipe may have other stages
}

// withEachFieldChanged returns a spec for each field of Spec and StageSpec, in which only that field has another value.
func withEachFieldChanged(t *testing.T) map[string]*task.Spec {
	specs := map[string]*task.Spec{}
	for field := range reflect.TypeFor[task.Spec]().Fields() {
		if field.Name != "Stages" {
			spec := wholeSpec(t)
			change(reflect.ValueOf(spec).Elem().FieldByIndex(field.Index))
			specs["Spec."+field.Name] = spec
		}
	}
	for field := range reflect.TypeFor[task.StageSpec]().Fields() {
		spec := wholeSpec(t)
		change(reflect.ValueOf(&spec.Stages[0]).Elem().FieldByIndex(field.Index))
		specs["StageSpec."+field.Name] = spec
	}
	specs["StageSpec.SameFiles"].Stages[0].SameFiles.Paths[0].Path = "a" // only the fingerprints of the same path are compared
	return specs
}

// change gives another value to each part of v. A file stays in the spec, so that no test needs it on the disk.
func change(v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		v.SetString(v.String() + "x")
	case reflect.Bool:
		v.SetBool(!v.Bool())
	case reflect.Int, reflect.Int32, reflect.Int64:
		v.SetInt(v.Int() + 1)
	case reflect.Uint8, reflect.Uint32, reflect.Uint64:
		v.SetUint(v.Uint() + 1)
	case reflect.Float64:
		v.SetFloat(v.Float() + 1)
	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
	case reflect.Pointer:
		if v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		change(v.Elem())
	case reflect.Slice:
		if v.Len() == 0 {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		}
		change(v.Index(0))
	case reflect.Struct:
		for field, part := range v.Fields() {
			if v.Type() != reflect.TypeFor[task.File]() || field.Name != "Size" {
				change(part)
			}
		}
	default:
		panic(fmt.Sprint("change cannot change a ", v.Type()))
	}
}
