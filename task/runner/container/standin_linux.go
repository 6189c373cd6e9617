package container

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// passedOn lists the signals that the stand-in and init pass on to the command.
var passedOn = []os.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2}

// StandInMain runs the stand-in and returns its exit code.
func StandInMain(socket string) int {
	caught := make(chan os.Signal, 8)
	signal.Notify(caught, passedOn...)
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: socket, Net: "unix"})
	if err == nil {
		_, _, err = conn.WriteMsgUnix([]byte{byte(opStart)}, unix.UnixRights(1, 2), nil)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "lanjobs: the container ended before its command could start: %v\n", err)
		return 125
	}
	go func() {
		for s := range caught {
			_, _ = conn.Write([]byte{byte(s.(syscall.Signal))}) // the read below notices a closed connection
		}
	}()
	var end ending
	if json.NewDecoder(io.LimitReader(conn, maxAnswer)).Decode(&end) != nil {
		fmt.Fprintln(os.Stderr, "lanjobs: the container was killed")
		end = ending{Signal: int(syscall.SIGKILL)}
	}
	if end.Signal == 0 {
		return end.Code
	}
	dieBy(syscall.Signal(end.Signal))
	return 128 + end.Signal
}

// dieBy ends this process with a signal, without the stack trace of Go and without a core dump.
func dieBy(s syscall.Signal) {
	_ = unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0)
	var byDefault [4]uint64 // a struct sigaction of zeros means SIG_DFL
	const maskBytes = 8
	_, _, _ = unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(s), uintptr(unsafe.Pointer(&byDefault)), 0, maskBytes, 0, 0)
	_ = unix.Tgkill(os.Getpid(), unix.Gettid(), s)
}
