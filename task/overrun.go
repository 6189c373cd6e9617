package task

// OverrunsMemory reports whether a task uses more than twice the memory that its stage has reserved. A limit of 0 means that none was stated.
// The margin is wide, because a sum over processes may count their shared pages several times.
func OverrunsMemory(usedMB, limitMB int) bool { return limitMB > 0 && usedMB > 2*limitMB }
