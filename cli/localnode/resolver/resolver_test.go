//go:build unix

package resolver

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"lanjobs/task/system/reading"
	"lanjobs/task/system/sysclock"
)

const helper = `#!/bin/sh
case "$1 $2" in
"resolve-name box.local" | "resolve-name box") echo '{"addrs": ["::ffff:192.0.2.5", "fe80::1%en0", "2001:db8::5"]}' ;;
"resolve-name offline.test"*) echo '{}' ;;
"resolve-name nonsense.test") echo 'unknown command' ;;
*) echo '{"not_found": true}' ;;
esac
`

func TestNamesAreLookedUpByTheHelper(t *testing.T) {
	program := filepath.Join(t.TempDir(), "lanjobs")
	if err := os.WriteFile(program, []byte(helper), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		program, name       string
		want                []string
		notFound, fallsBack bool
	}{
		{program: program, name: "box.local", want: []string{"192.0.2.5", "2001:db8::5"}},
		{program: program, name: "box", want: []string{"192.0.2.5", "2001:db8::5"}},
		{program: program, name: "typo.local", notFound: true},
		{program: program, name: "offline.test"},
		{program: program, name: "nonsense.test", want: []string{"192.0.2.9"}, fallsBack: true},
		{program: program + "-removed", name: "box.local", want: []string{"192.0.2.9"}, fallsBack: true},
	} {
		s := &server{program: c.program, clock: sysclock.New(), reader: reading.New(sysclock.New()),
			fallback: func(string) answer { return answer{Addrs: []netip.Addr{netip.MustParseAddr("192.0.2.9")}} }}
		got, err := s.resolver().LookupHost(t.Context(), c.name)
		slices.Sort(got)
		failure, failed := errors.AsType[*net.DNSError](err)
		if !slices.Equal(got, c.want) || failed != (c.want == nil) || failed && failure.IsNotFound != c.notFound {
			t.Errorf("%s: %v, %v", c.name, got, err)
		}
		if failures := s.reader.Failures(); (len(failures) > 0) != c.fallsBack {
			t.Errorf("%s: the doctor gets %v", c.name, failures)
		}
	}
}
