package replaced

import (
	"io/fs"
	"os"
	"path"
)

// Rescue keeps a copy of a file of another folder under its name there, and returns the path of the copy.
func (w Workdir) Rescue(from *os.Root, name string) (string, error) {
	v, err := read(from, name)
	if err != nil {
		return "", err
	}
	s, err := create(nearestFolder{w.Root})
	if err != nil {
		return "", err
	}
	defer s.close()
	kept, err := Workdir{Root: from, Now: w.Now}.keepOnce(s, v)
	return w.keptAs(kept).Path, err
}

// nearestFolder is a parent in which a missing folder has the mode of the nearest one above it.
type nearestFolder struct{ *os.Root }

func (n nearestFolder) Stat(name string) (fs.FileInfo, error) {
	info, err := n.Root.Stat(name)
	isFolder := err == nil && info.IsDir()
	if isFolder || name == "." {
		return info, err
	}
	return n.Stat(path.Dir(name))
}
