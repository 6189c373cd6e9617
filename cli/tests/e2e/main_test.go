//go:build e2e && linux

package e2e

import (
	"testing"

	"lanjobs/cli/tests/harness"
)

func TestMain(m *testing.M) {
	harness.UseCalmTempo()
	harness.Main(m)
}
