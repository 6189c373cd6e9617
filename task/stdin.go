package task

import "strings"

// BlockPrefix begins the names of the files into which lanjobs run has cut its standard input.
const BlockPrefix = "stdin-block-"

// HasBlocks reports whether the items of a stage are blocks of standard input. Unlike other files, they travel to a stage with a workdir too.
func (s *StageSpec) HasBlocks() bool {
	return s.ItemIsStdin && len(s.ItemFiles) > 0 && strings.HasPrefix(s.ItemFiles[0].Name, BlockPrefix)
}
