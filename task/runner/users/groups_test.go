package users

import (
	"slices"
	"testing"
)

func TestAMacGetsAtMostSixteenGroups(t *testing.T) {
	admin := []uint32{12, 20, 61, 79, 80, 81, 98, 33, 100, 204, 250, 395, 398, 399, 400, 701, 702, 503}
	crowded := []uint32{20}
	for gid := range uint32(17) {
		crowded = append(crowded, 1000+gid)
	}
	for _, c := range []struct {
		goos               string
		groups, kept, lost []uint32
	}{
		{"darwin", admin, []uint32{20, 12, 61, 79, 80, 33, 701, 702, 503, 81, 98, 100, 204, 250, 395, 398}, nil},
		{"darwin", crowded, crowded[:16], []uint32{1015, 1016}},
		{"darwin", nil, []uint32{20}, nil},
		{"linux", admin, admin, nil},
	} {
		u := &User{GID: 20, Groups: c.groups}
		if kept, lost := u.groupsOn(c.goos); !slices.Equal(kept, c.kept) || !slices.Equal(lost, c.lost) {
			t.Errorf("%s, %v: keeps %v and loses %v", c.goos, c.groups, kept, lost)
		}
	}
}
