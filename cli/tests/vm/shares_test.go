//go:build e2e && linux

package vm

import (
	"fmt"
	"path/filepath"
	"slices"

	"lanjobs/task/format/apitype"
)

// pc serves these shares to itself, so that the host needs no file server.
var shareSteps = []vmStep{
	{"nfs/job", func(c *vmCluster) { c.worksIn(c.mountNFS()) }},
	{"nfs/hangs", (*vmCluster).leavesShardsToOthersWhileNFSHangs},
	{"samba/job", func(c *vmCluster) { c.worksIn(c.mountSamba("uid=me")) }},
	{"samba/no-chmod", (*vmCluster).worksInAShareThatRefusesChmod},
}

// mount mounts an empty share on pc for one step, and returns its path. The other machines may have a folder of their own there.
func (c *vmCluster) mount(serve, arguments string) string {
	c.T.Helper()
	dir := filepath.Join(c.Dir, "share")
	c.pc.root(fmt.Sprintf("install -d -o me /srv/share %s; find /srv/share -mindepth 1 -delete; %s; mount %s %[1]s", dir, serve, arguments))
	c.afterwards("umount -l " + dir)
	return dir
}

func (c *vmCluster) mountNFS() string {
	c.T.Helper()
	// A server that has just started opens no file during its grace time.
	return c.mount(`echo '/srv/share 127.0.0.1(rw,root_squash,no_subtree_check)' >/etc/exports
		printf '%s\n' [nfsd] grace-time=10 >/etc/nfs.conf; systemctl start nfs-server`, "-t nfs 127.0.0.1:/srv/share")
}

func (c *vmCluster) mountSamba(options string) string {
	c.T.Helper()
	return c.mount(`printf '%s\n' [share] path=/srv/share writable=yes >/etc/samba/smb.conf
		printf '%s\n' test test | smbpasswd -s -a me; systemctl start smbd`, "-t cifs -o user=me,password=test,"+options+" //127.0.0.1/share")
}

// worksIn runs a list that is typed in a share, and a job that sends files into it. Nothing else may be left there.
func (c *vmCluster) worksIn(share string) {
	c.T.Helper()
	c.me("cd " + share + "; echo one >'a b.in'; echo two >c.in; lanjobs run --each '*.in' --results '{.}.out' -- cp {} {.}.out")
	c.Write(filepath.Join(c.Dir, "show.sh"), "cat *.out")
	c.Write(filepath.Join(c.Dir, "show.yaml"),
		"name: show\nplacement: {require: [node=pc]}\nretry: {attempts: 1}\nfiles: [show.sh]\nrun: sh show.sh\nworkdir: "+share)
	c.contains(c.Must(c.a, "run", "show.yaml"), "one", "two")
	if left := c.pc.root("ls -Am /srv/share"); left != "a b.in, a b.out, c.in, c.out, show.sh" {
		c.T.Errorf("the share has: %s", left)
	}
}

// Without uid=, all files seem to be root's.
func (c *vmCluster) worksInAShareThatRefusesChmod() {
	share := c.mountSamba("file_mode=0777,dir_mode=0777")
	c.contains(c.me("cd "+share+"; echo >x; chmod 600 x || true; rm x"), "not permitted")
	c.worksIn(share)
}

// pc has the same files and has just used them, so its cache still answers some questions about the share.
func (c *vmCluster) leavesShardsToOthersWhileNFSHangs() {
	share := c.mountNFS()
	fill := "cd " + share + "; for n in 1 2 3 4; do echo $n >$n.txt; done; cat *.txt"
	c.net.Must("sh", "-ec", "mkdir "+share+"; "+fill)
	c.me(fill)
	const rule = " INPUT -i lo -p tcp --dport 2049 -j DROP"
	c.pc.root("iptables -I" + rule)
	c.afterwards("iptables -D" + rule + "; stat -f " + share)

	said, code := c.Command("env", "-C", share, c.Exe, "run", "--data-dir", c.a.Dir, "--name", "hang", "--timeout", vmPatience.String(),
		"--workdir", ".", "--set", "placement.prefer=[node=pc]", "--each", "*.txt", "--", "cat", "{}")
	if code != 0 {
		c.T.Fatalf("exit %d\n%s", code, said)
	}
	c.contains(said, "did not answer")
	if attempts := c.Attempts(c.a, "hang"); slices.ContainsFunc(attempts, func(a apitype.AttemptView) bool { return a.Counted }) {
		c.T.Errorf("no attempt may count: %+v", attempts)
	}
	c.takesWork()
}
