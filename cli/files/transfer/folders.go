package transfer

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/files/receipts"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/glob"
)

// A result folder is delivered file by file, so it may exist and yet be incomplete. The folder therefore gets a receipt of its own, which
// says whether all files have arrived.

// flatten lets a * of a pattern match across folders: the value of a variable may have slashes, or be the current folder.
var flatten = strings.NewReplacer("*/", "*", "/", "\x00")

// matchingAncestors returns the ancestor folders of name that a result pattern matches for some item. It returns nil if the pattern has a
// wildcard besides its variables.
func matchingAncestors(pattern, name string) (folders []string) {
	if HasOwnWildcard(pattern) {
		return nil
	}
	filled := flatten.Replace(expandPattern(pattern, nil))
	for dir := path.Dir(name); dir != "." && dir != "/"; dir = path.Dir(dir) {
		if glob.Match(filled, strings.ReplaceAll(dir, "/", "\x00")) {
			folders = append(folders, dir)
		}
	}
	return folders
}

// addFolderReceipts records for each result folder whether all its files have been delivered, and how many have receipts. HasWholeFolder
// reads that in later runs.
func (r *Results) addFolderReceipts(results []apitype.ResultView) {
	spec := r.Sources.Spec()
	if spec == nil || r.History == nil || r.Aside != "" {
		return
	}
	delivered, lacksFile := map[string][]string{}, map[string]bool{} // by folder
	for _, v := range results {
		stage := spec.Stage(v.Stage)
		if stage < 0 {
			continue
		}
		for _, pattern := range spec.Stages[stage].Results {
			for _, dir := range matchingAncestors(pattern, r.NameOf(v)) {
				delivered[dir] = append(delivered[dir], filepath.Join(r.Into, r.NameOf(v)))
				lacksFile[dir] = lacksFile[dir] || !r.isCopied(v)
			}
		}
	}
	for dir, paths := range delivered {
		at := filepath.Join(r.Into, dir)
		receipt := receipts.Folder{IsWhole: !lacksFile[dir], Files: r.History.countReceipts(paths)}
		if earlier, _ := r.History.book.Find(at); earlier.Folder != receipt {
			r.History.book.Add(at, receipts.Receipt{Folder: receipt})
		}
	}
}

// HasWholeFolder reports whether the result folder into/dir was delivered completely, and has lost no file since. found lists the files
// that exist now, relative to into; names outside dir are ignored.
func (h *History) HasWholeFolder(into, dir string, found []string) bool {
	if h == nil {
		return false
	}
	inside := slices.DeleteFunc(slices.Clone(found), func(name string) bool { return !strings.HasPrefix(name, dir+"/") })
	paths := task.Map(inside, func(name string) string { return filepath.Join(into, name) })
	receipt, _ := h.book.Find(filepath.Join(into, dir))
	return receipt.Folder.IsWhole && len(paths) > 0 && h.countReceipts(paths) >= receipt.Folder.Files
}

// countReceipts returns how many different paths have a receipt.
func (h *History) countReceipts(paths []string) (n int) {
	for _, path := range sortedSet(paths) {
		if h.HasDelivered(path) {
			n++
		}
	}
	return n
}

// HasDelivered reports whether path has a receipt from this machine. It does not look at the file, which may have changed or be gone.
func (h *History) HasDelivered(path string) bool {
	if h == nil {
		return false
	}
	_, isKnown := h.book.Find(path)
	return isKnown
}
