package listed

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	"lanjobs/task"
)

// WholeTree ends a path of placement.prefer_same_files that stands for all files in and below a folder.
const WholeTree = "**"

// IsTree reports whether a path stands for a whole tree.
func IsTree(p string) bool { return path.Base(p) == WholeTree }

// FindPreferred returns the fingerprints of the files and the trees that the paths of placement.prefer_same_files name on this machine.
func FindPreferred(st *task.StageSpec, dir string, paths []string) (files, trees []task.SamePath, err error) {
	for _, p := range paths {
		top := path.Dir(p)
		hasPlace := dir != "" || filepath.IsAbs(top)
		if IsTree(p) && hasPlace && isTreeTop(Path(dir, top)) {
			trees = append(trees, task.SamePath{Path: top, Prints: string(OfTree(Path(dir, top), time.Time{}))})
		}
	}
	files, err = Find(st, dir, slices.DeleteFunc(slices.Clone(paths), IsTree))
	return files, trees, err
}

func isTreeTop(top string) bool {
	info, err := os.Stat(top)
	return err == nil && info.IsDir() && !isDevice(top)
}

// Preference is what a machine should have for a shard.
type Preference struct {
	Files     []File         `json:"files,omitempty"`
	Trees     []File         `json:"trees,omitempty"`
	Tolerance task.Tolerance `json:"leeway"`
}

// Preferred returns the files and trees that a machine should have for some items of a stage with placement.prefer_same_files. first is the
// place of the first item in the list.
func Preferred(st *task.StageSpec, machine string, first int, items []string) Preference {
	return Preference{Files: pick(st, st.SameFiles.Preferred, machine, first, items), Trees: pick(st, st.SameFiles.Trees, machine, first, items)}
}

// Distance returns the distance of a machine on which so many of the files and trees differ. One named file outweighs all trees.
func (p *Preference) Distance(files, trees int) task.Distance {
	return task.Distance(files*(len(p.Trees)+1) + trees)
}

// SameTree reports whether a folder has a fingerprint, or has only gained files since some time.
func SameTree(top string, want Print, since time.Time) bool {
	return isTreeTop(top) && (OfTree(top, time.Time{}) == want || OfTree(top, since) == want)
}
