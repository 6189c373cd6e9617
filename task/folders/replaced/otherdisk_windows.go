package replaced

import (
	"fmt"
	"os"

	"golang.org/x/sys/windows"
)

// errOtherDisk is the error of a rename from one disk to another.
const errOtherDisk = windows.ERROR_NOT_SAME_DEVICE

// diskOf returns an id of the file system that has a folder, or "" if it is not known.
func diskOf(dir string) string {
	info, err := informationOf(dir)
	if err != nil {
		return ""
	}
	return fmt.Sprint(info.VolumeSerialNumber)
}

// hasOtherLinks reports whether the file at path has more than one name.
func hasOtherLinks(path string) bool {
	info, err := informationOf(path)
	return err == nil && info.NumberOfLinks > 1
}

func informationOf(path string) (info windows.ByHandleFileInformation, err error) {
	file, err := os.Open(path)
	if err != nil {
		return info, err
	}
	defer file.Close()
	err = windows.GetFileInformationByHandle(windows.Handle(file.Fd()), &info)
	return info, err
}
