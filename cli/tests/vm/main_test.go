//go:build e2e && linux

package vm

import (
	"testing"

	"lanjobs/cli/tests/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
