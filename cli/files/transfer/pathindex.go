package transfer

import (
	"os"
	"path/filepath"
	"sync"

	"lanjobs/cli/files/syncer"
)

// pathIndex finds the input files of a job by any path that leads to them. After the last add, it is safe for concurrent use.
type pathIndex struct {
	byLastPart map[string]*namesakes
}

// indexedFile is a file with its name in the job.
type indexedFile struct{ name, path string }

// namesakes are the files whose paths have the same last part.
type namesakes struct {
	files []indexedFile

	grouped    sync.Once
	byRealPath map[string][]indexedFile
}

// fewNamesakes is how many files are compared one by one. That also finds a file which another mount shows. A site may have thousands of
// files named index.html, and as many results.
const fewNamesakes = 8

func lastPart(path string) string { return syncer.Fold(filepath.Base(path)) }

func realPath(path string) string { return syncer.Fold(syncer.WithoutLinks(path)) }

func (x *pathIndex) add(name, path string) {
	if x.byLastPart == nil {
		x.byLastPart = map[string]*namesakes{}
	}
	key := lastPart(path)
	if x.byLastPart[key] == nil {
		x.byLastPart[key] = &namesakes{}
	}
	x.byLastPart[key].files = append(x.byLastPart[key].files, indexedFile{name, path})
}

// namesAt returns the names of the file at a path.
func (x *pathIndex) namesAt(path string) (names []string) {
	all := x.byLastPart[lastPart(path)]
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

func (n *namesakes) candidatesFor(path string) []indexedFile {
	if len(n.files) <= fewNamesakes {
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
