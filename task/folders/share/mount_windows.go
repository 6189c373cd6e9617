package share

import (
	"path/filepath"
	"strings"

	"golang.org/x/sys/windows"
)

func mountOf(dir string) (Mount, error) {
	root, err := windows.UTF16PtrFromString(filepath.VolumeName(dir) + `\`)
	if err != nil {
		return Mount{}, nil
	}
	if windows.GetDriveType(root) == windows.DRIVE_REMOTE {
		return Mount{System: "remote"}, nil
	}
	var name [64]uint16
	if windows.GetVolumeInformation(root, nil, 0, nil, nil, nil, &name[0], uint32(len(name))) != nil {
		return Mount{}, nil
	}
	return Mount{System: strings.ToLower(windows.UTF16ToString(name[:]))}, nil
}
