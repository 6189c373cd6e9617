package jobtext

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task/spec/jobfile"
)

func TestNotesNameWhatDoesNothing(t *testing.T) {
	folder := fstest.MapFS{"a.txt": {}, "w.py": {}, "out/a.mkv": {}}
	const keyed = "stages:\n- {name: a, run: x, shards: {items: [p]}%s}\n- {name: b, run: x, shards: {from: a.rows}}"
	for text, want := range map[string]string{
		"run: x\nenv: {TO: $HOME/backups}":                                   "write ${HOME}",
		"run: x\nenv: {PATH: '/opt/bin:$PATH'}":                              "write ${PATH}",
		"env: {TO: x}\ncommand: [cp, a, --to=$TO]":                           "write ${TO}",
		"command: [cat, $LANJOBS_ITEM]":                                      "write ${LANJOBS_ITEM}",
		"command: [sh, -c, 'cat $LANJOBS_ITEM', $1, $Other]":                 "",
		"run: x\nenv: {A: '${B}/x', B: b}":                                   "Write B first",
		"run: x\nenv: {B: b, A: '${B}/${HOME}', C: '$${D}', PRICE: $US}":     "",
		"run: x\nenv: {TO: '${DISK}/x'}":                                     "[env.DISK]",
		"run: x\nenv: {TO: '${DISK}/x'}\nplacement: {require: [env.DISK]}":   "",
		"run: x\nenv: {TO: '${DISK}/x'}\nenv_files: [/etc/x.env]":            "",
		"command: [date, '>', now]":                                          "has no shell",
		strings.Replace(keyed, "%s", ", shard_key: '${LANJOBS_ITEM}'", 1):    "shard_key skips in a",
		strings.Replace(keyed, "%s", "", 1):                                  "",
		"run: x\nshards: {files: ['*.txt']}\nresults: ['*.txt']":             "the input a.txt",
		"run: x\nshards: {files: ['*.txt']}\nresults: ['${LANJOBS_ITEM}']":   "",
		"run: x\nfiles: ['**']\nresults: ['out/${LANJOBS_ITEM_STEM}.mkv']":   "the input out/a.mkv",
		"run: x\nfiles: [w.py]\nresults: ['out/*', '${LANJOBS_SHARD}', a.*]": "",
	} {
		job, diags := jobfile.LoadJob("f", []byte("name: j\n"+text), jobfile.Options{Dir: "/d", FS: func(string) fs.FS { return folder }})
		if len(diags) > 0 {
			t.Fatalf("%s: %v", text, diags)
		}
		if got := strings.Join(allNotes(job), "\n"); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s\nnotes %q, want %q", text, got, want)
		}
	}
}
