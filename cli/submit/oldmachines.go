package submit

import (
	"lanjobs/task/apitype"
	"lanjobs/task/text/version"
)

// IsBefore070 reports whether a node has a version up to 0.6.0. Its level does not tell: 0.7.0 has added nothing to the ledger for files.
func IsBefore070(n apitype.NodeView) bool {
	return version.Valid(n.Version) && version.Compare(n.Version, "0.7.0-0") < 0
}
