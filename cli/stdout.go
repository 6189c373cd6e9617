package cli

import (
	"os"
	"runtime"

	"golang.org/x/term"
)

func isPipe(f *os.File) bool {
	info, err := f.Stat()
	return err == nil && info.Mode()&(os.ModeNamedPipe|os.ModeSocket) != 0
}

// isLog reports whether no program can take stdout for data, because it is a terminal, is discarded, or also gets stderr. If that is
// unknown, it reports false.
func isLog(stdout, stderr *os.File) bool {
	out, err := stdout.Stat()
	if err != nil {
		return false
	}
	if runtime.GOOS == "windows" && !out.Mode().IsRegular() { // Windows gives pipes and devices no identity, so all would be the same file
		return out.Mode()&os.ModeCharDevice != 0
	}
	if term.IsTerminal(int(stdout.Fd())) {
		return true
	}
	if null, err := os.Stat(os.DevNull); err == nil && os.SameFile(out, null) {
		return true
	}
	return isSameStream(stdout, stderr)
}

// isSameStream reports whether two streams lead to one file or pipe, as after 2>&1. Windows gives pipes no identity, so there all are the same.
func isSameStream(a, b *os.File) bool {
	infoOfA, errOfA := a.Stat()
	infoOfB, errOfB := b.Stat()
	return errOfA == nil && errOfB == nil && os.SameFile(infoOfA, infoOfB)
}
