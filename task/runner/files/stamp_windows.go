package files

import (
	"os"
	"syscall"

	"lanjobs/task/system/fileop"
)

// StampOf returns the stamp of a file or folder. It follows links.
func StampOf(path string) (Stamp, error) {
	info, index, err := statOpened(path)
	if err != nil {
		return Stamp{}, err
	}
	s := Stamp{Size: info.Size(), Mode: info.Mode(), Modified: info.ModTime().UnixNano(), Inode: index}
	s.Touched = s.Modified
	if data, ok := info.Sys().(*syscall.Win32FileAttributeData); ok { // a copy keeps the date of its original, but is created now
		s.Touched = max(s.Touched, data.CreationTime.Nanoseconds())
	}
	return s, nil
}

// Touch lets the file system date a change in a folder, and returns the stamp that has this date.
func Touch(dir string) (Stamp, error) {
	probe, err := os.CreateTemp(dir, ".lanjobs-")
	if err != nil {
		return Stamp{}, err
	}
	_ = probe.Close()
	defer func() { _ = fileop.Remove(probe.Name()) }()
	return StampOf(probe.Name())
}

// statOpened asks an open file if it can, because its folder may have an old size and date while a task writes to it.
func statOpened(path string) (info os.FileInfo, index uint64, err error) {
	file, err := os.Open(path)
	if err != nil {
		info, err = os.Stat(path)
		return info, 0, err
	}
	defer file.Close()
	info, err = file.Stat()
	return info, fileIndex(file), err
}

// fileIndex returns the number of a file on its volume, or 0. A file that has replaced another one may have the same size and dates.
func fileIndex(file *os.File) uint64 {
	var info syscall.ByHandleFileInformation
	if err := syscall.GetFileInformationByHandle(syscall.Handle(file.Fd()), &info); err != nil {
		return 0
	}
	return uint64(info.FileIndexHigh)<<32 | uint64(info.FileIndexLow)
}
