package task

import (
	"errors"
	"strings"
)

// UseAnArchive ends each error about more results or reports than a shard or a stage may have. All releases write it, so it also tells such
// a refusal by an older leader from one for a ledger that is full now.
const UseAnArchive = "put them into an archive"

// IsTooManyFiles reports whether an error says that a task has left more results or reports than the limits allow.
func IsTooManyFiles(err error) bool {
	problem, is := errors.AsType[*Problem](err)
	return is && strings.HasSuffix(problem.Detail, UseAnArchive)
}
