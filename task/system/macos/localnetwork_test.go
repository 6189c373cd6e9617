package macos

import (
	"strings"
	"testing"
)

func TestLocalNetworkFixNamesApplesSettingsAndTheirPrice(t *testing.T) {
	for _, fact := range []string{"AllowedEthernetLocalNetworkAddresses", "AllowedWiFiLocalNetworkAddresses", "15.5", "all programs"} {
		if !strings.Contains(LocalNetworkFix, fact) {
			t.Errorf("%q is missing", fact)
		}
	}
}
