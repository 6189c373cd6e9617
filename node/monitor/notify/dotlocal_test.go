package notify

import (
	"context"
	"net"
	"runtime"
	"strings"
	"syscall"
	"testing"
)

func TestUnreachableNamesTheLimitOfDotLocal(t *testing.T) {
	const host = "homeassistant.local"
	for cause, want := range map[error]bool{&net.DNSError{Name: host, IsNotFound: true}: true, context.DeadlineExceeded: true, syscall.ECONNREFUSED: false} {
		err := unreachable(host, cause, "http://"+host+":8123/api/webhook/local-address", tlsAdvice{})
		if strings.Contains(err.Error(), "Use the IP address") != (want && runtime.GOOS == "linux") {
			t.Errorf("%v: %v", cause, err)
		}
	}
}
