package doctor

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"strings"
	"sync"
	"syscall"
	"time"

	"lanjobs/task/format/apitype"
	"lanjobs/task/system/macos"
	"lanjobs/task/system/reading"
	"lanjobs/task/text/wording"
)

// Protected lists the folders that macOS keeps from this process.
type Protected struct {
	Refused []string
	Silent  []string // these did not answer: macOS may be asking on the screen, or a share is offline
}

// protectedTimeout is how long the doctor waits for the protected folders.
const protectedTimeout = 3 * time.Second

// LookProtected tries to list the folders that macOS protects, because it has no call that tells whether a program has Full Disk Access.
// root is the whole file system.
func LookProtected(ctx context.Context, r *reading.Reader, root fs.FS, home string) (p Protected) {
	dirs := []string{path.Join(home, "Desktop"), path.Join(home, "Documents"), path.Join(home, "Downloads")}
	volumes, _ := reading.AskWithin(ctx, r, protectedTimeout, "the folder /Volumes", func(context.Context) ([]fs.DirEntry, error) {
		return fs.ReadDir(root, "Volumes")
	}) // without the list, only the home folder is checked
	for _, v := range volumes {
		if name := v.Name(); v.IsDir() && !strings.HasPrefix(name, ".") && !strings.HasPrefix(name, "com.apple.") { // those are Time Machine's
			dirs = append(dirs, "/Volumes/"+name)
		}
	}
	refused, failures := make([]bool, len(dirs)), make([]error, len(dirs))
	var all sync.WaitGroup
	for i, dir := range dirs {
		all.Go(func() {
			refused[i], failures[i] = reading.AskWithin(ctx, r, protectedTimeout, "the folder "+dir, func(context.Context) (bool, error) {
				_, err := fs.ReadDir(root, strings.TrimPrefix(dir, "/"))
				return errors.Is(err, syscall.EPERM), nil // ordinary file permissions give EACCES
			})
		})
	}
	all.Wait()
	for i, dir := range dirs {
		switch {
		case failures[i] != nil:
			p.Silent = append(p.Silent, dir)
		case refused[i]:
			p.Refused = append(p.Refused, dir)
		}
	}
	return p
}

// diskAccess checks whether macOS lets the node and its tasks use the folders that it protects.
func diskAccess(f *Facts) apitype.Finding {
	p, fix := f.Node.Protected, macos.FullDiskAccess(f.Program)
	if !f.Node.Service { // macOS then asks for the rights of the terminal that started the node
		fix = "Run the node as a service: " + firstInstall(f) + ". " + macos.FullDiskAccess("the installed program")
	}
	switch {
	case len(p.Refused) > 0:
		return warn(`jobs get "Operation not permitted" in `+wording.FirstFew(p.Refused, 5, ", "), fix)
	case len(p.Silent) > 0:
		return warn("no answer from "+wording.FirstFew(p.Silent, 5, ", ")+": macOS may be asking on the screen, or a share is offline", fix)
	}
	return ok("macOS lets jobs read Desktop, Documents, Downloads and the mounted disks")
}

// localNetwork checks whether macOS lets the node connect to other machines, and will go on doing so.
func localNetwork(f *Facts) apitype.Finding {
	switch n := f.Node; {
	case !n.Member:
		return ok("this machine only: it needs no access to the local network")
	case n.Blocked:
		return bad(`no other machine is reached ("no route to host"); if they are on, macOS is blocking lanjobs`, macos.LocalNetworkFix)
	case !n.Service:
		return warn("since macOS 15, the node can lose the local network when the Terminal or SSH session that started it ends", firstInstall(f))
	}
	return ok("there is no sign that macOS blocks the local network")
}

// mayBeKeptAway reports whether a call to a peer has failed as it does without the local network. A refusal shows that packets get there.
func (p Peer) mayBeKeptAway() bool { return p.Err != nil && !p.Down && !p.Stopped && !p.Frozen }

// failingMacs returns the Macs whose calls or packets do not get through.
func failingMacs(f *Facts) (macs []string) {
	n := f.Node
	for _, p := range n.Peers {
		if p.Asleep || p.Untested || p.Late || p.isSilent() {
			continue
		}
		failsFromHere := p.Blocked || p.mayBeKeptAway() || p.Sent > 0 && p.Got == 0
		if failsFromHere && f.OS == "darwin" {
			macs = append(macs, n.Name)
		}
		reachesNothing := p.Probed && p.Reached == 0 && len(p.Failed) > 0
		failsFromThere := p.Detour || reachesNothing || p.BackSent > 0 && p.BackGot == 0
		if failsFromThere && p.OS == "darwin" {
			macs = append(macs, p.Name)
		}
	}
	return distinct(macs)
}

// macsMayBlock ends the advice about a firewall if Macs may be the cause instead.
func macsMayBlock(macs []string) string {
	if len(macs) == 0 {
		return ""
	}
	return " · " + macos.MayBlockCalls(firstFew(macs, ", ")) + ". " + macos.LocalNetworkFix
}
