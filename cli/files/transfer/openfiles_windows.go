package transfer

import "math"

// openFileLimit returns no limit, because a process on Windows can have millions of handles.
func openFileLimit() uint64 { return math.MaxUint64 }
