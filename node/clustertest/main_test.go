package clustertest

import (
	"os"
	"testing"
)

// TestMain chooses the cheapest key exchange of TLS, X25519, because handshakes take most of a large cluster's CPU time. With only the first
// setting, Go takes P-384, which is several times slower. A line go:debug would fail with a Go that lacks one of the settings.
func TestMain(m *testing.M) {
	os.Setenv("GODEBUG", "tlsmlkem=0,tlsdemote256ecc=0,"+os.Getenv("GODEBUG"))
	m.Run()
}
