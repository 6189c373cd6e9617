package share

import "github.com/moby/sys/mountinfo"

// mountOf reads the mount table, and does not touch dir as mountinfo.MountOf would: dir may be gone, or on a share that does not answer.
func mountOf(dir string) (Mount, error) {
	parents, err := readMountTable(mountinfo.ParentsFilter(dir))
	var innermost Mount
	for _, m := range parents {
		if len(m.Mountpoint) >= len(innermost.Point) { // of mounts on the same point, the last one hides the others
			innermost = Mount{Point: m.Mountpoint, System: m.FSType}
		}
	}
	return innermost, err
}

// readMountTable is a variable for tests.
var readMountTable = mountinfo.GetMounts
