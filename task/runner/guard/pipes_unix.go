//go:build unix

package guard

import (
	"errors"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// The goroutine that has started a command reads its first output itself, so that a very short task needs no other. It stops after
// firstTime or firstBytes, because it must also notice the end of the process, and so cannot wait for a slow reader.
const (
	firstTime  = 10 * time.Millisecond
	firstBytes = 64 << 10
)

// makePipes returns the two ends of the pipes for stdout and stderr.
func makePipes() (read, write [2]int, err error) {
	out, err := makePipe()
	if err != nil {
		return read, write, err
	}
	bad, err := makePipe()
	if err != nil {
		closeBoth(out)
		return read, write, err
	}
	return [2]int{out[0], bad[0]}, [2]int{out[1], bad[1]}, nil
}

func closeBoth(fds [2]int) { _, _ = syscall.Close(fds[0]), syscall.Close(fds[1]) }

// firstOutput copies the first output of a command into its log. It returns the pipes that are still open, and nil for the others.
func (g *guard) firstOutput(a *attempt) (open [2]*os.File) {
	const closed = -1 // poll skips it
	buf := readBuffers.Get().(*[]byte)
	defer readBuffers.Put(buf)
	pipes := []unix.PollFd{{Fd: int32(a.child.pipes[0]), Events: unix.POLLIN}, {Fd: int32(a.child.pipes[1]), Events: unix.POLLIN}}
	until, total := g.clock.Awake()+firstTime, 0
	if a.stdout != nil {
		total = firstBytes // every byte must pass the countedPipe
	}
	for (pipes[0].Fd != closed || pipes[1].Fd != closed) && total < firstBytes {
		left := until - g.clock.Awake()
		ready, err := unix.Poll(pipes, int(max(left.Milliseconds(), 0)))
		if errors.Is(err, syscall.EINTR) {
			continue
		}
		if err != nil || ready == 0 || left <= 0 {
			break
		}
		for i, p := range pipes {
			if p.Fd == closed || p.Revents == 0 {
				continue
			}
			switch n := readNow(uintptr(p.Fd), *buf); {
			case n > 0:
				g.heardFrom(a)
				a.output.Append(pipeStreams[i], (*buf)[:n])
				total += n
			case n == 0:
				_ = syscall.Close(int(p.Fd))
				pipes[i].Fd = closed
			}
		}
	}
	for i, p := range pipes {
		if p.Fd != closed {
			_ = syscall.SetNonblock(int(p.Fd), true) // lets the file have a deadline; it fails only for a bad descriptor
			open[i] = os.NewFile(uintptr(p.Fd), "pipe")
		}
	}
	return open
}

// readNow reads the bytes that a pipe holds. It returns their number, 0 at the end, or -1 after an error.
func readNow(fd uintptr, buf []byte) int {
	n, _ := syscall.Read(int(fd), buf)
	return n
}
