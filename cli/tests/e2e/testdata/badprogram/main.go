// Command lanjobs looks like a version of lanjobs to lanjobs upgrade, but does not work. The linker sets its variables.
package main

import (
	"fmt"
	"os"
	"runtime"
)

var (
	version string
	mark    = "\x00the level of this lanjobs:\x11"
	fault   string // "mute" makes even the command version fail
)

func main() {
	switch {
	case fault == "mute":
		os.Exit(9)
	case os.Args[1] == "version":
		fmt.Printf(`{"version": %q, "level": %d, "os": %q, "arch": %q}`, version, mark[len(mark)-1], runtime.GOOS, runtime.GOARCH)
	default:
		fmt.Fprintln(os.Stderr, "this program is broken")
		os.Exit(1)
	}
}
