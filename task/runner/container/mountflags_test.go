package container

import (
	"slices"
	"strings"
	"testing"
)

func TestGivenMounts(t *testing.T) {
	for args, want := range map[string][]givenMount{
		"--shm-size 2g -e A=-v":                       nil,
		"-v /a:/b/":                                   {{"/b", true}},
		"-v/a=1:/b -v=cache:/c":                       {{"/b", true}, {"/c", true}},
		"--volume=/a:/b:z,ro":                         {{"/b", false}},
		"--volume /anonymous":                         {{"/anonymous", false}},
		"--mount type=bind,src=/a,dst=/b":             {{"/b", true}},
		`--mount=source=a,"target=/b,c",readonly`:     {{"/b,c", false}},
		"--mount type=bind,src=/a,dst=/b,ro=false":    {{"/b", true}},
		"--mount type=tmpfs,destination=/b":           {{"/b", false}},
		"--tmpfs /run:size=1m":                        {{"/run", false}},
		"--volumes-from db --volumes-from=library:ro": {{"", true}, {"", false}},
	} {
		if got := givenMounts(strings.Fields(args)); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", args, got, want)
		}
	}
}
