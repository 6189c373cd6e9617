package transfer

import (
	"encoding/json"
	"path/filepath"
	"slices"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// PathOf returns the local path of a job's input file, or "" if only the cluster has the file.
func PathOf(spec *task.Spec, name string) string {
	if from, found := spec.Origin(name); found {
		return from
	}
	return filepath.Join(spec.Dir, name)
}

// IsOfferedFrom reports whether the shards of a stored job read their inputs directly from dir. It rebuilds the offer for dir and compares
// checksums, because the job stores only the checksum of its offer.
func IsOfferedFrom(spec *task.Spec, dir string) bool {
	offer := apitype.OfferBody{Dir: dir}
	for _, st := range spec.Stages {
		offer.Names = append(offer.Names, task.Map(task.OnlyFiles(slices.Concat(st.FilesOfItems()...)), func(f task.File) string { return f.Name })...)
	}
	text, err := json.Marshal(offer)
	return err == nil && filestore.SumOfText(string(text)) == spec.Home.Offer
}
