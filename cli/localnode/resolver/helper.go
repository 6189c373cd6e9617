package resolver

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/netip"
	"os"
)

// Command is the argument with which lanjobs starts itself as the helper. The name follows it.
const Command = "resolve-name"

// answer is the result of a lookup. The helper prints it as JSON.
type answer struct {
	Addrs    []netip.Addr `json:"addrs"` // empty if the lookup has failed
	NotFound bool         `json:"not_found"`
}

// Main is the main function of the helper. It returns the exit code.
func Main(name string) int {
	if json.NewEncoder(os.Stdout).Encode(askSystem(name)) != nil {
		return 1
	}
	return 0
}

func askSystem(name string) answer {
	addrs, err := new(net.Resolver).LookupNetIP(context.Background(), "ip", name)
	failure, isDNS := errors.AsType[*net.DNSError](err)
	return answer{Addrs: addrs, NotFound: isDNS && failure.IsNotFound}
}
