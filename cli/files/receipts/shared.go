package receipts

import "slices"

// Shared is a fingerprint of the files that all tasks of a job have got, without their names. The zero value means that they are not known.
type Shared struct {
	Count    int    `json:"count"`
	Contents string `json:"contents"` // a digest
}

// SharedOf returns the fingerprint of some files. Each text stands for the content of one.
func SharedOf(contents []string) Shared {
	return Shared{Count: len(contents), Contents: digestOf(slices.Clone(contents))}
}

// IsAmong reports whether all files of the fingerprint are known to be among some others, which are ordered from the oldest to the newest.
// A digest cannot be searched, so it tries only the oldest ones. That fits a folder to which files were added.
func (s Shared) IsAmong(contents []string) bool {
	return s.Count >= 0 && s.Count <= len(contents) && s == SharedOf(contents[:s.Count])
}
