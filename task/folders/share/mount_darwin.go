package share

import "golang.org/x/sys/unix"

func mountOf(dir string) (Mount, error) {
	var st unix.Statfs_t
	if unix.Statfs(dir, &st) != nil {
		return Mount{}, nil
	}
	return Mount{Point: unix.ByteSliceToString(st.Mntonname[:]), System: unix.ByteSliceToString(st.Fstypename[:])}, nil
}
