package transfer

import (
	"os"
	"path/filepath"
	"sync"

	"lanjobs/cli/files/syncer"
)

// pathIndex maps a local path to the names that the file has in the job, also through links. After the last add, it is safe for concurrent
// use.
type pathIndex struct {
	byBaseName map[string]*baseNameBucket
}

// indexedFile is a file with its name in the job.
type indexedFile struct{ name, path string }

// baseNameBucket holds the files that have the same case-folded base name.
type baseNameBucket struct {
	files []indexedFile

	grouped    sync.Once
	byRealPath map[string][]indexedFile
}

// maxLinearScan is the bucket size up to which every file is compared, which also finds a file through another mount. Larger buckets are
// indexed by real path: a site may have thousands of files named index.html, and as many results.
const maxLinearScan = 8

func foldedBase(path string) string { return syncer.Fold(filepath.Base(path)) }

func realPath(path string) string { return syncer.Fold(syncer.WithoutLinks(path)) }

func (x *pathIndex) add(name, path string) {
	if x.byBaseName == nil {
		x.byBaseName = map[string]*baseNameBucket{}
	}
	key := foldedBase(path)
	if x.byBaseName[key] == nil {
		x.byBaseName[key] = &baseNameBucket{}
	}
	x.byBaseName[key].files = append(x.byBaseName[key].files, indexedFile{name, path})
}

// namesAt returns the names under which the job knows the file at path.
func (x *pathIndex) namesAt(path string) (names []string) {
	all := x.byBaseName[foldedBase(path)]
	if all == nil {
		return nil
	}
	if _, err := os.Stat(path); err != nil {
		return nil
	}
	for _, f := range all.candidatesFor(path) {
		if syncer.SameFile(path, f.path) {
			names = append(names, f.name)
		}
	}
	return names
}

// candidatesFor returns the files of the bucket that may be the same file as path.
func (n *baseNameBucket) candidatesFor(path string) []indexedFile {
	if len(n.files) <= maxLinearScan {
		return n.files
	}
	n.grouped.Do(func() {
		n.byRealPath = map[string][]indexedFile{}
		for _, f := range n.files {
			key := realPath(f.path)
			n.byRealPath[key] = append(n.byRealPath[key], f)
		}
	})
	return n.byRealPath[realPath(path)]
}
