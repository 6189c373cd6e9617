package task

import "slices"

// A folder entry is a File that stands for a folder, as in a tar archive. A folder needs one if it is empty, or if it is an item. The
// entry has the content of an empty file, so it is stored and sent like any file. Only the code that creates it on a disk tells them apart.

// folderMode marks a folder entry in File.Mode. It has the value of S_IFDIR.
const folderMode = 0o040000

// EmptySum is the Sum of no bytes.
const EmptySum Sum = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

// FolderEntries is the feature of a job that has a folder entry among its input files.
var FolderEntries = Feature{Key: "a folder as an item", Level: 16, Used: (*Spec).hasFolderEntries}

// FolderEntry returns the entry for a folder with these permission bits. Like any File, it gets its Sum when it is stored.
func FolderEntry(name string, perm uint32) File {
	return File{Name: name, Mode: folderMode | perm&0o777}
}

// IsFolder reports whether f is a folder entry.
func (f File) IsFolder() bool { return f.Mode&folderMode != 0 }

// CountFiles returns how many of the entries are files, and how many are folders. A limit on the number of files applies to each count.
func CountFiles(entries []File) (files, folders int) {
	for _, f := range entries {
		if f.IsFolder() {
			folders++
		}
	}
	return len(entries) - folders, folders
}

func (s *Spec) hasFolderEntries() bool { return slices.ContainsFunc(s.AllFiles(), File.IsFolder) }
