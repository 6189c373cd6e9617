package transfer

import (
	"encoding/json"
	"path/filepath"
	"slices"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// PathOf returns where this command finds an input file of a job, or "" if only the cluster has it.
func PathOf(spec *task.Spec, name string) string {
	if from, found := spec.Origin(name); found {
		return from
	}
	return filepath.Join(spec.Dir, name)
}

// IsOfferedFrom reports whether the shards of a stored job read their files from a folder. An offer is named after its checksum.
func IsOfferedFrom(spec *task.Spec, dir string) bool {
	offer := apitype.OfferBody{Dir: dir}
	for _, st := range spec.Stages {
		offer.Names = append(offer.Names, task.Map(task.OnlyFiles(slices.Concat(st.FilesOfItems()...)), func(f task.File) string { return f.Name })...)
	}
	text, err := json.Marshal(offer)
	return err == nil && filestore.SumOfText(string(text)) == spec.Home.Offer
}
