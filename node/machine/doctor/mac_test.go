package doctor

import (
	"errors"
	"io/fs"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/reading"
	"lanjobs/task/text/paste"
	"lanjobs/transport/memnet"
)

// macDisk refuses protected folders with EPERM, as macOS does, and others with EACCES. One folder hangs until asked is closed.
type macDisk struct {
	fs.FS
	asked chan struct{}
}

func (d macDisk) Open(name string) (fs.File, error) {
	switch name {
	case "Users/anna/Documents", "Volumes/My Disk", "Volumes/com.apple.TimeMachine.localsnapshots":
		return nil, &fs.PathError{Op: "open", Path: name, Err: syscall.EPERM}
	case "Volumes/other":
		return nil, &fs.PathError{Op: "open", Path: name, Err: syscall.EACCES}
	case "Volumes/offline":
		<-d.asked
	}
	return d.FS.Open(name)
}

func TestLookProtected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files := fstest.MapFS{"Users/anna/Desktop/a": {}}
		for _, name := range []string{"My Disk", "other", "offline", "open", "com.apple.TimeMachine.localsnapshots"} {
			files["Volumes/"+name+"/a"] = &fstest.MapFile{}
		}
		disk := macDisk{files, make(chan struct{})}
		defer close(disk.asked)
		want := Protected{Refused: []string{"/Users/anna/Documents", "/Volumes/My Disk"}, Silent: []string{"/Volumes/offline"}}
		if got := LookProtected(t.Context(), reading.New(memnet.NewClock()), disk, "/Users/anna"); !reflect.DeepEqual(got, want) {
			t.Errorf("%+v", got)
		}
	})
}

func TestFindingsAboutWhatTheSystemForbids(t *testing.T) {
	for _, c := range []struct {
		goos, check string
		with        func(*Facts)
		level       apitype.Level
		says        string
	}{
		{"darwin", "privacy", func(*Facts) {}, apitype.LevelOK, "Documents"},
		{"darwin", "privacy", func(f *Facts) { f.Node.Protected.Refused = []string{"/Volumes/a"} }, apitype.LevelWarn,
			"/Volumes/a Add /usr/local/bin/lanjobs in System Settings > Privacy & Security > Full Disk Access"},
		{"darwin", "privacy", func(f *Facts) { f.Node.Service, f.Node.Protected.Silent = false, []string{"/Volumes/a"} }, apitype.LevelWarn, "sudo lanjobs service install"},
		{"darwin", "lan", func(*Facts) {}, apitype.LevelOK, "no sign"},
		{"darwin", "lan", func(f *Facts) { f.Node.Service, f.Node.Member = false, false }, apitype.LevelOK, "this machine only"},
		{"darwin", "lan", func(f *Facts) { f.Node.Service = false }, apitype.LevelWarn, "session that started it ends sudo lanjobs service install"},
		{"darwin", "lan", func(f *Facts) { f.Node.Blocked = true }, apitype.LevelBad, "Privacy & Security > Local Network"},
		{"linux", "awake", func(f *Facts) { f.Node.IdleLockOnly = true }, apitype.LevelOK, "not known to sleep"},
		{"linux", "awake", func(f *Facts) { f.Node.IdleLockOnly, f.Sleep = true, Sleep{} }, apitype.LevelWarn, "service install   or: sudo systemctl mask"},
		{"linux", "awake", func(f *Facts) {
			f.Node.IdleLockOnly, f.Node.Awake, f.Sleep.Sleeps = true, task.Awake{Kind: task.AwakeHeld}, true
		}, apitype.LevelWarn, "a desktop can put it to sleep"},
	} {
		f := well()
		f.OS = c.goos
		c.with(f)
		found := Judge(f)
		i := slices.IndexFunc(found, func(f apitype.Finding) bool { return f.Check == c.check })
		if i < 0 || found[i].Level != c.level || !strings.Contains(paste.Plain(found[i].Text+" "+found[i].Fix), c.says) {
			t.Errorf("%s, %q: %+v", c.check, c.says, found[max(i, 0)])
		}
	}
}

func TestAFirewallIsNotBlamedAloneIfAMacCalls(t *testing.T) {
	noRoute := errors.New("no route to host")
	for name, c := range map[string]struct {
		check func(*Facts) apitype.Finding
		peer  func(*Peer)
		mac   string // the machine whose calls fail
	}{
		"the peer is reached by a detour": {ports, func(p *Peer) { p.Blocked = true }, "mini-1"},
		"the call fails":                  {ports, func(p *Peer) { p.Err = noRoute }, "mini-1"},
		"the peer is silent":              {network, func(p *Peer) { p.Err, p.Away = noRoute, time.Minute }, "mini-1"},
		"the peer takes a detour":         {ports, func(p *Peer) { p.Detour = true }, "nas"},
		"the peer's call fails":           {ports, func(p *Peer) { p.Reached, p.Failed = 0, []Failed{{}} }, "nas"},
	} {
		for _, mac := range []string{"mini-1", "nas"} {
			f := well()
			c.peer(&f.Node.Peers[0])
			if mac == f.Node.Name {
				f.OS = "darwin"
			} else {
				f.Node.Peers[0].OS = "darwin"
			}
			fix := c.check(f).Fix
			namesMac := strings.Contains(fix, "lanjobs on "+mac) && strings.Contains(fix, "AllowedWiFiLocalNetworkAddresses")
			if namesMac != (mac == c.mac) {
				t.Errorf("%s, and %s is a Mac: %s", name, mac, fix)
			}
		}
	}
}
