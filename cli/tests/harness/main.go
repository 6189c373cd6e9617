//go:build unix

package harness

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"lanjobs/cli"
	"lanjobs/cli/command"
	"lanjobs/task/system/power"
)

// Main is the TestMain of the tests that run lanjobs. It hides the user's LANJOBS_ settings, and puts today's program on the PATH.
//
// The test binary is that program, so go test also notices each change of it, and does not report a result from its cache.
func Main(m *testing.M) {
	if filepath.Base(os.Args[0]) != "lanjobs" { // keep the variables that a test has set
		for _, f := range command.CommonFlags(^command.Takes(0)) {
			os.Unsetenv(f.Env)
		}
		os.Setenv(power.PretendVariable, os.DevNull) // no node of a test may set this machine's alarm, or put it to sleep
	}
	time.Local = time.UTC // the captured answers of releases need a fixed time zone
	testscript.Main(m, map[string]func(){
		"lanjobs": func() { os.Exit(cli.MainOn(deskHardware(), os.Args, "0.0.0-test")) },
	})
}
