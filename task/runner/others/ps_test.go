//go:build unix

package others

import (
	"reflect"
	"testing"
	"time"
)

func TestOutputOfPS(t *testing.T) {
	got, err := parsePS(`    1     0   4:05.00 /sbin/launchd
  812     1 1234:45.67 /Applications/Visual Studio Code.app/Contents/MacOS/Electron
90210   812   0:00.02 -zsh
`)
	want := []proc{
		{pid: 1, names: []string{"launchd"}, used: 245 * time.Second},
		{pid: 812, parent: 1, names: []string{"Electron", "Visual Studio Code"}, used: 1234*time.Minute + 45670*time.Millisecond},
		{pid: 90210, parent: 812, names: []string{"-zsh"}, used: 20 * time.Millisecond},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v", got, err)
	}
	if _, err := parsePS("ps: illegal option\n"); err == nil {
		t.Error("no error without processes")
	}
}
