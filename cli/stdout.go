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
	diagnostics, err := stderr.Stat()
	return err == nil && os.SameFile(out, diagnostics)
}
