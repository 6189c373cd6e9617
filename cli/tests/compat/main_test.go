//go:build unix

package compat

import (
	"testing"

	"lanjobs/cli/tests/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
