//go:build linux

package logindtest

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/godbus/dbus/v5"

	"lanjobs/task/system/async"
)

type Lock struct{ What, Why, Mode string }

// Bus is a system bus with a login manager. Its methods are safe for concurrent use.
type Bus struct {
	ln    *net.UnixListener
	tasks sync.WaitGroup

	mu      sync.Mutex // protects the fields below, and writes to connections
	conns   map[*net.UnixConn]bool
	locks   map[*os.File]Lock
	changed async.Signal    // signals that an inhibitor lock was taken or released
	granted map[string]bool // polkit's answers, by action
	delay   uint64          // logind's InhibitDelayMaxUSec property
	serial  uint32
}

// New starts a Bus whose socket is in dir.
func New(dir string) (*Bus, error) {
	ln, err := net.ListenUnix("unix", &net.UnixAddr{Name: filepath.Join(dir, "bus"), Net: "unix"})
	if err != nil {
		return nil, err
	}
	b := &Bus{ln: ln, conns: map[*net.UnixConn]bool{}, locks: map[*os.File]Lock{}, delay: 5_000_000}
	// polkit grants these to a user who is not logged in at the machine.
	b.granted = map[string]bool{"inhibit-block-idle": true, "inhibit-delay-sleep": true, "inhibit-delay-shutdown": true}
	b.tasks.Go(b.accept)
	return b, nil
}

// Address returns the value for DBUS_SYSTEM_BUS_ADDRESS.
func (b *Bus) Address() string { return "unix:path=" + b.ln.Addr().String() }

// Close stops the bus and closes all connections.
func (b *Bus) Close() {
	_ = b.ln.Close()
	b.Drop()
	b.mu.Lock()
	for f := range b.locks {
		_ = f.Close()
	}
	b.mu.Unlock()
	b.tasks.Wait()
}

// Drop closes every connection, as a restart of the bus does.
func (b *Bus) Drop() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for c := range b.conns {
		_ = c.Close()
	}
}

// Allow lets polkit grant an action of logind from now on, such as "inhibit-block-sleep".
func (b *Bus) Allow(action string) { b.setPolicy(action, true) }

// Deny lets polkit refuse an action of logind from now on.
func (b *Bus) Deny(action string) { b.setPolicy(action, false) }

func (b *Bus) setPolicy(action string, granted bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.granted[action] = granted
}

// action returns the polkit action that logind 252 checks for a lock. It takes a lock of several kinds for one of the lid switch.
func (l Lock) action() string {
	if slices.Contains([]string{"sleep", "shutdown", "idle"}, l.What) {
		return "inhibit-" + l.Mode + "-" + l.What
	}
	return "inhibit-handle-lid-switch"
}

// SetDelay sets how long a delay lock can delay a sleep.
func (b *Bus) SetDelay(d time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.delay = uint64(d.Microseconds())
}

// Locks returns the current locks, sorted by mode and kind, and a channel that is closed when they change.
func (b *Bus) Locks() ([]Lock, <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	var out []Lock
	for _, l := range b.locks {
		out = append(out, l)
	}
	slices.SortFunc(out, func(x, y Lock) int { return strings.Compare(x.Mode+x.What, y.Mode+y.What) })
	return out, b.changed.Changed()
}

// PrepareForSleep sends logind's sleep signal to all D-Bus clients: true before a sleep, false after it.
func (b *Bus) PrepareForSleep(begins bool) error { return b.announce("PrepareForSleep", begins) }

// PrepareForShutdown sends logind's shutdown signal to all D-Bus clients: true before a shutdown, false if it was canceled.
func (b *Bus) PrepareForShutdown(begins bool) error { return b.announce("PrepareForShutdown", begins) }

func (b *Bus) announce(signal string, begins bool) error {
	m := &dbus.Message{Type: dbus.TypeSignal, Headers: map[dbus.HeaderField]dbus.Variant{
		dbus.FieldPath:      dbus.MakeVariant(dbus.ObjectPath("/org/freedesktop/login1")),
		dbus.FieldInterface: dbus.MakeVariant("org.freedesktop.login1.Manager"),
		dbus.FieldMember:    dbus.MakeVariant(signal),
		dbus.FieldSender:    dbus.MakeVariant(":1.1"),
	}, Body: []any{begins}}
	m.Headers[dbus.FieldSignature] = dbus.MakeVariant(dbus.SignatureOf(m.Body...))
	b.mu.Lock()
	defer b.mu.Unlock()
	var errs []error
	for c := range b.conns {
		err := b.write(c, m)
		hasHungUp := errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET) // a real bus does not mind that either
		if !hasHungUp {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// inhibit sends the client one end of a pipe. The lock lasts until the client closes it. The caller holds mu.
func (b *Bus) inhibit(c *net.UnixConn, m *dbus.Message) error {
	var l Lock
	var who string
	if err := dbus.Store(m.Body, &l.What, &who, &l.Why, &l.Mode); err != nil {
		return b.refuse(c, m, "org.freedesktop.DBus.Error.InvalidArgs", err.Error())
	}
	if !b.granted[l.action()] {
		return b.refuse(c, m, "org.freedesktop.DBus.Error.AccessDenied", "Permission denied")
	}
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}
	b.locks[r] = l
	b.changed.Notify()
	b.tasks.Go(func() {
		_, _ = io.Copy(io.Discard, r) // blocks until the client has released the lock
		_ = r.Close()
		b.mu.Lock()
		delete(b.locks, r)
		b.changed.Notify()
		b.mu.Unlock()
	})
	err = b.reply(c, m, dbus.UnixFD(w.Fd()))
	return errors.Join(err, w.Close())
}

func (b *Bus) accept() {
	for {
		c, err := b.ln.AcceptUnix()
		if err != nil {
			return
		}
		b.tasks.Go(func() {
			b.serve(c)
			b.mu.Lock()
			delete(b.conns, c)
			b.mu.Unlock()
			_ = c.Close()
		})
	}
}

func (b *Bus) serve(c *net.UnixConn) {
	in := bufio.NewReader(c)
	if greet(c, in) != nil {
		return
	}
	b.mu.Lock()
	b.conns[c] = true
	b.mu.Unlock()
	for {
		m, err := dbus.DecodeMessage(in)
		if err != nil {
			return
		}
		if m.Type == dbus.TypeMethodCall && b.answer(c, m) != nil {
			return
		}
	}
}

func greet(c io.Writer, in *bufio.Reader) error {
	if _, err := in.ReadByte(); err != nil {
		return err
	}
	for {
		line, err := in.ReadString('\n')
		if err != nil {
			return err
		}
		word, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		reply := "ERROR"
		switch {
		case word == "BEGIN":
			return nil
		case word == "AUTH" && rest == "":
			reply = "REJECTED EXTERNAL"
		case word == "AUTH":
			reply = "OK 0123456789abcdef0123456789abcdef"
		case word == "NEGOTIATE_UNIX_FD":
			reply = "AGREE_UNIX_FD"
		}
		if _, err := io.WriteString(c, reply+"\r\n"); err != nil {
			return err
		}
	}
}

func (b *Bus) answer(c *net.UnixConn, m *dbus.Message) error {
	member, _ := m.Headers[dbus.FieldMember].Value().(string)
	b.mu.Lock()
	defer b.mu.Unlock()
	switch member {
	case "Hello":
		return b.reply(c, m, ":1.42")
	case "NameHasOwner":
		return b.reply(c, m, true)
	case "AddMatch", "RemoveMatch":
		return b.reply(c, m)
	case "Get":
		return b.reply(c, m, dbus.MakeVariant(b.delay))
	case "Inhibit":
		return b.inhibit(c, m)
	}
	return b.refuse(c, m, "org.freedesktop.DBus.Error.UnknownMethod", member)
}

func (b *Bus) reply(c *net.UnixConn, to *dbus.Message, body ...any) error {
	return b.write(c, b.response(dbus.TypeMethodReply, to, body))
}

func (b *Bus) refuse(c *net.UnixConn, to *dbus.Message, name, text string) error {
	m := b.response(dbus.TypeError, to, []any{text})
	m.Headers[dbus.FieldErrorName] = dbus.MakeVariant(name)
	return b.write(c, m)
}

func (b *Bus) response(kind dbus.Type, to *dbus.Message, body []any) *dbus.Message {
	m := &dbus.Message{Type: kind, Body: body, Headers: map[dbus.HeaderField]dbus.Variant{
		dbus.FieldReplySerial: dbus.MakeVariant(to.Serial()),
		dbus.FieldSender:      dbus.MakeVariant("org.freedesktop.login1"),
	}}
	if len(body) > 0 {
		m.Headers[dbus.FieldSignature] = dbus.MakeVariant(dbus.SignatureOf(body...))
	}
	return m
}

func (b *Bus) write(c *net.UnixConn, m *dbus.Message) error {
	n, err := m.CountFds()
	if err != nil {
		return err
	}
	if n > 0 {
		m.Headers[dbus.FieldUnixFDs] = dbus.MakeVariant(uint32(n))
	}
	var buf bytes.Buffer
	fds, err := m.EncodeToWithFDs(&buf, binary.LittleEndian)
	if err != nil {
		return fmt.Errorf("encode %s: %w", m.Type, err)
	}
	b.serial++
	binary.LittleEndian.PutUint32(buf.Bytes()[8:], b.serial) // the D-Bus library cannot set a message's serial number
	var files []byte
	if len(fds) > 0 {
		files = syscall.UnixRights(fds...)
	}
	_, _, err = c.WriteMsgUnix(buf.Bytes(), files, nil)
	return err
}
