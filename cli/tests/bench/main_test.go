//go:build bench && linux

package bench

import (
	"testing"

	"lanjobs/cli/tests/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
