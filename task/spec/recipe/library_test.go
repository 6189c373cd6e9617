package recipe

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task"
)

func TestEachVideoOfAFolderHasItsOwnResult(t *testing.T) {
	disk := fstest.MapFS{}
	for name := range strings.FieldsSeq("A.MOV a.mp4 a.mp4.mkv b.avi b.jpg b.srt ._b.avi .c.mov sub/b.MTS @eaDir/b/film.mp4 Small/b.mp4 bad\xff.mov") {
		disk["V[1]/"+name] = &fstest.MapFile{}
	}
	found, err := (&Library{Input: "V[1]"}).FindVideos(disk, func(dir string) bool { return dir == "V[1]/Small" })
	videos, notes := found.Videos, found.Notes
	got := task.Map(videos, func(v Video) string { return ResultName("V[1]", "S", v.Name, v.Namesake) })
	if err != nil || !slices.Equal(got, strings.Fields("S/A.MOV.mp4 S/a.mp4.mp4 S/a.mp4.mkv.mp4 S/b.mp4 S/sub/b.mp4")) {
		t.Errorf("%q, %v", got, err)
	}
	for name, want := range map[string]bool{"b.jpg": true, "b.srt": true, ".c.mov": true, "bad": true, "@eaDir": true, "._b": false, "Small": false, "sub": false} {
		if strings.Contains(strings.Join(notes, "\n"), name) != want {
			t.Errorf("%s is named: %v, in %q", name, !want, notes)
		}
	}
}

func TestOnlyVideosThatOthersWouldWaitForAreCut(t *testing.T) {
	for _, c := range []struct {
		seconds, count int
		part           float64
		long           bool
	}{{30, 1, 0, false}, {30, 1, 10, true}, {90, 3, 0, true}, {90, 50, 0, false}, {900, 50, 0, true}, {900, 1, 3600, false}} {
		videos := slices.Repeat([]Video{{Name: "a.ts", Size: int64(c.seconds) * 500e3}}, c.count)
		if markLong(fstest.MapFS{"a.ts": {}}, videos, c.part); videos[0].Long != c.long {
			t.Errorf("%+v: got the opposite", c)
		}
	}
}
