package recipe

import (
	"slices"
	"sync"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
)

// IsOwnVariable reports whether a stage has a variable from a recipe, whose text anybody can read.
func IsOwnVariable(kv task.KV) bool {
	return kv.Name == NamingVar || slices.Contains(ownVariables(), kv)
}

var ownVariables = sync.OnceValue(func() (all []task.KV) {
	for _, name := range Names() {
		text, _ := Text(name)
		for _, env := range jobfile.WrittenEnv(string(text)) {
			all = append(all, env...)
		}
	}
	return all
})
