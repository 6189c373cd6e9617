package task

import "strings"

// Dropped is what a successful task has made, and nobody gets.
type Dropped struct {
	File   string // one of the files that it has written into its private folder, in a stage that returns none
	Output string // the name of one of the stage's ListOutputs, if a later value has replaced an earlier one
}

// ListOutputs returns the names of those outputs of a stage from which later stages make their shards.
func (s *Spec) ListOutputs(stage int) (names []string) {
	for i := range s.Stages {
		if name, isOfStage := strings.CutPrefix(s.Stages[i].ShardsFrom, s.Stages[stage].Name+"."); isOfStage {
			names = append(names, name)
		}
	}
	return names
}
