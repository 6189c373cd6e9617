//go:build e2e && linux

package compat

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/tests/harness"
)

// keptFiles are the files with which the captured jobs begin. A name that ends with a slash is an empty folder.
var keptFiles = map[string]string{
	"albums/rome/a.jpg": "forum\n",
	"albums/rome/raw/":  "",
	"albums/oslo/b.jpg": "fjord\n",
	"letter.txt":        "a letter\n",
	"table":             largeTable,
	"train.yaml":        "name: train\nrun: echo weights > model.bin\n",
	"pack.yaml": `name: pack
shards: {files: ['albums/r*/']}
placement: {require: [room=cellar]}
results: [listing]
run: find "$LANJOBS_ITEM" | sort > listing
`,
	"lookup.yaml": `name: lookup
schedule: {cron: '0 3 * * *', paused: true}
files: [table]
run: wc -c < table
`,
}

// kept stores a data folder, its backup and the folder of its user, with written files, folders as items, and a file that was changed in place.
func (f *capturer) kept() {
	if !slices.Contains(releasesFrom(f.t, firstWithKept), f.commit) {
		return
	}
	d := harness.NewDesk(f.t, f.old.Exe)
	d.Cwd = claimKept(f.t, f.commit)
	for name, text := range keptFiles {
		f.check(os.MkdirAll(filepath.Join(d.Cwd, filepath.Dir(name)), 0o755))
		if !strings.HasSuffix(name, "/") {
			putFile(d, name, text)
		}
	}
	stop := d.Serve("init", "--name", "home", "--node-name", "mini", "--foreground")
	d.Must("submit", "lookup.yaml")
	d.Must("backup", "save", "--out", filepath.Join(f.out, "kept.backup"), "--passphrase-file", d.Path("passphrase"))

	d.Must("submit", "train.yaml", "--wait")
	d.Must("submit", "pack.yaml", "--upload")
	d.Must(indexAlbums...)
	d.Must(stampLetter("first")...)

	answers := map[string]json.RawMessage{}
	for _, command := range []string{"show train", "show train --file", "show pack --shards", "show pack --file", "schedule show lookup --file"} {
		answers[command] = json.RawMessage(answer(d, command))
	}
	stop()
	f.writeJSON("kept.json", answers)
	f.packWithDates(d.Cwd, "kept.tar.gz")
	f.pack(d.Path("data"), "kept.zip")
}
