//go:build e2e && linux

package vm

import (
	"fmt"
	"strings"

	"lanjobs/task"
)

var dockerSteps = []vmStep{
	{"docker/job", (*vmCluster).runsAJobInDocker},
	{"docker/restart", (*vmCluster).outlivesARestartOfDocker},
	{"docker/memory", (*vmCluster).failsAPipeThatExceedsItsMemory},
	{"docker/root-squash", (*vmCluster).curesRootSquash},
}

const busybox = "localhost/busybox"

// withDocker starts Docker on pc, lets the node use it, and imports the image busybox. That stays so for the later steps.
func (c *vmCluster) withDocker() {
	c.T.Helper()
	c.pc.root(`[ ! -e /root/image ] || exit 0
		chmod +x /usr/bin/docker; usermod -aG docker me; systemctl start docker
		mkdir -p /root/image/bin; cd /root/image; mkdir -m 1777 tmp; cp /bin/busybox bin; chroot . /bin/busybox --install -s /bin
		tar -c . | docker import - ` + busybox + `
		systemctl stop lanjobs; systemctl start lanjobs`)
	c.takesWork()
}

// prints waits until the output of a job has some words.
func (c *vmCluster) prints(id, words string) {
	c.T.Helper()
	c.pc.await("the job prints "+words, func() bool {
		ended := c.Job(c.a, id).State.Final()
		out, _, _ := c.CLI(c.a, "", "logs", id)
		if ended && !strings.Contains(out, words) {
			c.T.Fatalf("the job has ended without printing %q: %+v", words, c.Attempts(c.a, id))
		}
		return strings.Contains(out, words)
	})
}

func (c *vmCluster) runsAJobInDocker() {
	c.withDocker()
	c.copiesAFileOnPC("--image", busybox)
}

// The first task dies of Docker's SIGTERM, and the second ignores it and is killed. A cancel must then leave no container.
func (c *vmCluster) outlivesARestartOfDocker() {
	c.withDocker()
	id := c.Submit(c.a, `name: restart
image: `+busybox+`
placement: {require: [node=pc]}
retry: {attempts: 1}
run: |
  n=$(($(lanjobs task checkpoint get) + 1))
  [ "$n" != 2 ] || trap '' TERM
  echo "$n" | lanjobs task checkpoint
  echo "start $n"
  sleep 9999
`)
	for start := 1; start <= 2; start++ {
		c.prints(id, fmt.Sprint("start ", start))
		c.pc.root("systemctl restart docker")
	}
	c.prints(id, "start 3")
	for _, a := range c.Attempts(c.a, id) {
		if a.State != "running" && (a.Counted || !strings.Contains(strings.ToLower(a.Reason), "docker")) {
			c.T.Errorf("the attempt must name Docker, and not count: %+v", a)
		}
	}
	c.Must(c.a, "cancel", id)
	c.finishes(id, task.JobCancelled)
	c.pc.await("no container is left", func() bool { return c.pc.root("docker ps -aq") == "" })
}

func (c *vmCluster) failsAPipeThatExceedsItsMemory() {
	c.withDocker()
	c.Want(c.a, 1, "out of memory: limit 64 MiB", "run", "--on", "pc", "--image", busybox, "--set", "resources.memory=64Mi", "--results", "out.gz",
		"--", "sh", "-c", "dd if=/dev/zero bs=100M count=1 | gzip >out.gz")
}

func (c *vmCluster) curesRootSquash() {
	c.withDocker()
	media := c.mountNFS() + "/media"
	c.me(fmt.Sprintf("mkdir -p %s/videos; chmod 770 %[1]s", media))
	run := "cd " + media + "/videos; lanjobs run --on pc --image " + busybox + " -- touch made"
	said, _ := c.pc.try(as("me", run))
	c.contains(said, "root_squash", "chmod o+x")
	c.me("chmod o+x " + media + "; " + run + "; test -O made")
}
