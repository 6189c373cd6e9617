package glob

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestNodeModulesKeepsItsHiddenFoldersAndLinks(t *testing.T) {
	inPackages := strings.NewReplacer("N/", "node_modules/")
	var entries []string
	for _, entry := range []string{".cache/x", "N/.pnpm/a/N/a/cli", "N/.pnpm/b/N/b/lib", "N/.pnpm/a/N/b -> ../../b/N/b", "N/a -> .pnpm/a/N/a",
		"N/.bin/a -> ../a/cli", "N/.git/HEAD", "own/main", "own/.keys/k", "N/own -> ../own"} {
		entries = append(entries, inPackages.Replace(entry))
	}
	disk := os.DirFS(tree(t, entries...))
	found, packages, err := Folder(disk, ".", nil, new(0))
	for _, c := range []struct {
		got  any
		want string
	}{
		{err, "<nil>"},
		{found.Files, "[N/.bin/a N/.pnpm/a/N/a/cli N/.pnpm/b/N/b/lib N/a/cli N/own/main own/main]"},
		{found.LeftOut, "[{.cache hidden_folder} {N/own/.keys hidden_folder} {own/.keys hidden_folder}]"},
		{packages.Incidental, "[N/.bin/a N/.pnpm/a/N/a/cli N/.pnpm/b/N/b/lib]"},
		{packages.Followed, "[{N/.bin/a N/a/cli} {N/a N/.pnpm/a/N/a} {N/own own}]"},
		{packages.Unfollowed, "[{N/.pnpm/a/N/b N/.pnpm/b/N/b}]"},
	} {
		if got := fmt.Sprint(c.got); got != inPackages.Replace(c.want) {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
	// Version 0.7.0 has sent all this, so --sync must go on counting it.
	inCheckout := func(string) ([]string, bool, error) { return nil, true, nil }
	for dir, ask := range map[string]Ignored{"node_modules": inCheckout, "node_modules/.pnpm": nil} {
		if _, packages, _ := Folder(disk, dir, ask, new(0)); len(packages.Incidental)+len(packages.Unfollowed) > 0 {
			t.Errorf("%s: %+v", dir, packages)
		}
	}
}
