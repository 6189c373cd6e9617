package macos

import (
	"encoding/hex"
	"testing"
)

func TestExclusionIsABinaryPropertyList(t *testing.T) {
	// Python's plistlib.dumps("com.apple.backupd", fmt=plistlib.FMT_BINARY)
	const want = "62706c69737430305f1011636f6d2e6170706c652e6261636b75706408000000000000010100000000000000010000000000000000000000000000001c"
	if got := hex.EncodeToString(excludeValue()); got != want {
		t.Error(got)
	}
}
