package fsync

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

func init() { Use(mac{}) }

// mac implements Calls. If a cheap call is refused, as a share may do, it uses os.File.Sync, which is F_FULLFSYNC or else fsync.
type mac struct{}

func (mac) Drive(file *os.File) (uint64, error) {
	info, err := file.Stat()
	if err != nil {
		return 0, err
	}
	return uint64(info.Sys().(*syscall.Stat_t).Dev), nil
}

func (mac) Send(file *os.File) error { return orSync(file, unix.Fsync(int(file.Fd()))) }

// Barrier becomes a flush in the kernel if the file system has no barriers.
func (mac) Barrier(file *os.File) error {
	_, err := unix.FcntlInt(file.Fd(), unix.F_BARRIERFSYNC, 0)
	return orSync(file, err)
}

func (mac) Flush(file *os.File) error { return file.Sync() }

// orSync does not repeat a write that has failed: a second call could succeed although the data is lost.
func orSync(file *os.File, err error) error {
	switch err {
	case nil:
		return nil
	case unix.EINTR, unix.EINVAL, unix.ENOTSUP, unix.EOPNOTSUPP, unix.ENOTTY, unix.ENOSYS:
		return file.Sync()
	}
	return &os.PathError{Op: "sync", Path: file.Name(), Err: err}
}
