// Package logindtest is a D-Bus system bus for tests on Linux. It implements the part of systemd-logind that lanjobs uses: inhibitor locks,
// and the signal before and after a sleep. It speaks the real protocol over a unix socket, so that tests include the client library. It
// does not know lanjobs.
package logindtest
