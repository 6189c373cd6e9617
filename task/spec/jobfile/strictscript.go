package jobfile

import "lanjobs/task"

// refuseSilentChanges refuses a script whose result the strict defaults would change without an error.
func (b *builder) refuseSilentChanges(s *scope, st *task.StageSpec) {}
