package folder

import "os"

// StampOf returns the stamp of a file.
func StampOf(path string) (Stamp, error) {
	info, err := os.Stat(path)
	if err != nil {
		return Stamp{}, err
	}
	return Stamp{Size: info.Size(), Modified: info.ModTime().UnixNano()}, nil
}

// inodeOf returns 0: on Windows, a disk that is not mounted leaves no empty folder.
func inodeOf(string) uint64 { return 0 }

// openForWriting returns nothing: on Windows, a file that is being copied cannot be opened.
func openForWriting() map[string]bool { return nil }
