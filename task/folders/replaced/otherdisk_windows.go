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
	folder, err := os.Open(dir)
	if err != nil {
		return ""
	}
	defer folder.Close()
	var info windows.ByHandleFileInformation
	if windows.GetFileInformationByHandle(windows.Handle(folder.Fd()), &info) != nil {
		return ""
	}
	return fmt.Sprint(info.VolumeSerialNumber)
}
