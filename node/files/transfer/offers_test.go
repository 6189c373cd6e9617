package transfer

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"lanjobs/task/format/apitype"
	"lanjobs/task/runner/workspace"
	"lanjobs/transport"
)

func TestOpeningAnOfferedFileCostsTheSameInALongList(t *testing.T) {
	onLAN(t, "a", func(t *testing.T, l *lan) {
		list := apitype.OfferBody{Dir: t.TempDir()}
		for i := range 501 {
			list.Names = append(list.Names, fmt.Sprint(i))
			check(t, os.WriteFile(filepath.Join(list.Dir, fmt.Sprint(i)), nil, 0o600))
		}
		list.Names = list.Names[:500]
		offers := l.machines["a"].offers
		id, err := offers.add(list)
		check(t, err)
		allocations := testing.AllocsPerRun(10, func() {
			file, _, err := offers.open(&transport.OriginalRequest{Offer: id, Name: "77"})
			check(t, err)
			check(t, file.Close())
		})
		if allocations > 100 {
			t.Errorf("%.0f allocations for one file", allocations)
		}
		if _, _, err := offers.open(&transport.OriginalRequest{Offer: id, Name: "500"}); err == nil {
			t.Error("a file that is not in the list was opened")
		}
	})
}

func TestSmallOriginalNeedsNoDownload(t *testing.T) {
	for name, c := range map[string]struct {
		size      int
		rate      int64
		downloads int64
	}{
		"empty":           {size: 0},
		"small":           {size: smallInput},
		"larger":          {size: smallInput + 1, downloads: 1},
		"limited uploads": {size: 100, rate: rate, downloads: 1},
	} {
		onLAN(t, "ab", func(t *testing.T, l *lan) {
			home := l.machines["a"]
			home.cluster.Rate = c.rate
			path, date := l.offer(), time.Date(2019, 7, 1, 12, 0, 0, 0, time.UTC)
			check(t, errors.Join(os.Truncate(path, int64(c.size)), os.Chtimes(path, date, date)))
			w := &workspace.Workspace{Dir: t.TempDir()}
			check(t, l.machines["b"].Attempts.Fetch(t.Context(), w))
			got, err := os.ReadFile(filepath.Join(w.Dir, "film"))
			check(t, err)
			info, err := os.Stat(filepath.Join(w.Dir, "film"))
			check(t, err)
			if string(got) != film[:c.size] || !info.ModTime().Equal(date) || w.Fetched.Bytes < int64(c.size) || l.dials.Load() != c.downloads {
				t.Errorf("%s: got %d bytes of %v in %d downloads, measured as %+v", name, len(got), info.ModTime(), l.dials.Load(), w.Fetched)
			}
		})
	}
}
