package task

import "slices"

// A folder entry is a File that stands for a folder, as in a tar archive. An empty folder's entry has no Sum among the inputs, because
// nothing is fetched for it, and EmptySum among the results. An item's entry has the Size and Sum of its archive (package folderitem).

// folderMode marks a folder entry in File.Mode. It has the value of S_IFDIR.
const folderMode = 0o040000

// EmptySum is the Sum of no bytes.
const EmptySum Sum = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

// FolderEntries is the feature of a job that has a folder entry among its input files.
var FolderEntries = Feature{Key: "a folder as an item", Level: 16, Used: (*Spec).hasFolderEntries}

// FolderEntry returns the entry for a folder with these permission bits.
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

// OnlyFiles returns the entries without those of folders. The result may be the list itself.
func OnlyFiles(entries []File) []File {
	if !slices.ContainsFunc(entries, File.IsFolder) {
		return entries
	}
	files := slices.DeleteFunc(slices.Clone(entries), File.IsFolder)
	if len(files) == 0 {
		return nil
	}
	return files
}

// Exceeds reports whether the entries have more files than a limit allows, or more folders.
func Exceeds(entries []File, limit int) bool {
	files, folders := CountFiles(entries)
	return max(files, folders) > limit
}

// withoutEmptyFolders returns a copy of the spec without the folder entries that are no items, or s itself if it has no entry.
func (s *Spec) withoutEmptyFolders() *Spec {
	if !s.hasFolderEntries() {
		return s
	}
	out := *s
	out.Files = OnlyFiles(s.Files)
	out.Stages = Map(s.Stages, func(st StageSpec) StageSpec {
		st.Files = OnlyFiles(st.Files)
		st.OwnFiles = st.OwnFiles.Without(File.IsFolder)
		return st
	})
	return &out
}

func (s *Spec) hasFolderEntries() bool { return slices.ContainsFunc(s.AllFiles(), File.IsFolder) }
