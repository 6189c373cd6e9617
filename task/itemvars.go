package task

import "slices"

// NewVars lists the variables of a task that the first release does not set. It would leave them empty, so a stage that names one needs
// a higher level. The reader of the job file records that in StageSpec.NewVars. Apply must not search the stage's texts itself, because an
// old leader accepts such a text.
var NewVars = []string{"LANJOBS_ITEM_ROOT", "LANJOBS_RANGE_LAST"}

// ItemVars returns LANJOBS_ITEM and the variables that hold its parts, as a path and as a row. A column called name or dir takes over
// that variable. separators has the characters that divide a path on the machine.
func (s *StageSpec) ItemVars(item, separators string) []KV {
	vars := slices.DeleteFunc(pathVars(item, separators), func(kv KV) bool { return s.HasColumnVar(kv.Name) })
	if item == "" && s.Size > 0 { // a batch has no single row, and a script must not take that for an empty cell
		return vars
	}
	return append(vars, s.RowVars(item, separators)...)
}

func pathVars(item, separators string) []KV {
	vars := []KV{{"LANJOBS_ITEM", item}}
	for _, part := range parts {
		kv := KV{Name: ColumnPrefix + string(part)}
		if item != "" { // a task without an item has no folder either
			kv.Value = part.of(item, separators)
		}
		vars = append(vars, kv)
	}
	return vars
}

// Lookup returns a function that finds the values of a list by their names.
func Lookup(vars []KV) func(name string) (string, bool) {
	return func(name string) (string, bool) {
		if i := slices.IndexFunc(vars, func(kv KV) bool { return kv.Name == name }); i >= 0 {
			return vars[i].Value, true
		}
		return "", false
	}
}

// Texts returns the texts of a stage that may name variables.
func (s *StageSpec) Texts() []string {
	env := Map(s.Env, func(kv KV) string { return kv.Value })
	return slices.Concat([]string{s.Run, s.Workdir}, s.Command, env, s.Results, s.Reports)
}
