package crontab

import (
	"maps"
	"testing"
	"testing/fstest"
)

func TestFindCron(t *testing.T) {
	file := func(text string) *fstest.MapFile { return &fstest.MapFile{Data: []byte(text)} }
	root := fstest.MapFS{"etc/environment": file("# proxy\nPATH=\"/snap/bin:/bin\"\nexport A=1\n"), "etc/default/locale": file("LANG='de_DE.UTF-8'\n")}
	check := func(goos string, want dialect, path string) cron {
		t.Helper()
		found := findCron(goos, root)
		if found.dialect != want || found.path != path {
			t.Errorf("%+v, want dialect %d and %s", found, want, path)
		}
		return found
	}
	check("darwin", macOS, "/usr/bin:/bin")
	check("linux", cronie, "/usr/bin:/bin:/usr/sbin:/sbin")
	root["sbin/crond"] = file("\x7fELF BusyBox v1.36.1")
	check("linux", busyBox, busyBoxPath)
	root["usr/sbin/crond"] = file("\x7fELF cronie")
	check("linux", cronie, "/usr/bin:/bin:/usr/sbin:/sbin")
	delete(root, "usr/sbin/crond")
	root["etc/debian_version"] = file("12\n")
	check("linux", debian, "/usr/bin:/bin")
	root["lib/systemd/system/cron.service"] = file("[Service]\nExecStart=/usr/sbin/cron -f -P $EXTRA_OPTS\n")
	ubuntu := check("linux", debian, "/snap/bin:/bin")
	if want := map[string]string{"PATH": "/snap/bin:/bin", "A": "1", "LANG": "de_DE.UTF-8"}; !maps.Equal(ubuntu.session, want) {
		t.Errorf("%q", ubuntu.session)
	}
}

// TestImportedLinesDoWhatCronDoes compares Debian's rules with its real cron.
func TestCronieKeepsBlanksAndBackslashes(t *testing.T) {
	c := cron{dialect: cronie}
	if got := c.value(` " a "  `); got != " a " {
		t.Errorf("value %q", got)
	}
	if script, input := c.split(`a\\b \% c%d%e`); script != `a\\b % c` || input != "d\ne\n" {
		t.Errorf("script %q, input %q", script, input)
	}
}
