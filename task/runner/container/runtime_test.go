package container

import "testing"

func TestReadInfo(t *testing.T) {
	for answer, want := range map[string]*Runtime{
		`{"ServerVersion": "28.2.2", "MemoryLimit": true, "CpuCfsQuota": true, "SecurityOptions": ["name=userns"]}`:  {Version: "28.2.2", cpu: true, memory: true, remapped: true},
		`{"ServerVersion": "28.2.2", "SecurityOptions": ["name=seccomp,profile=builtin", "name=rootless"]}`:          {Version: "28.2.2", Rootless: true},
		`{"host": {"cgroupControllers": ["memory"], "security": {"rootless": true}}, "version": {"Version": "5.4"}}`: {Version: "5.4", podman: true, Rootless: true, memory: true},

		`{"ServerVersion": "", "ServerErrors": ["permission denied"]}`:     nil,
		`{"ServerVersion": "28.2.2", "OperatingSystem": "Docker Desktop"}`: nil,
		``: nil,
	} {
		var got Runtime
		if err := got.readInfo([]byte(answer)); (err != nil) != (want == nil) || want != nil && got != *want {
			t.Errorf("%s: %#v, %v", answer, got, err)
		}
	}
}

func TestLastWordsLeaveOutTheHelp(t *testing.T) {
	for _, text := range []string{
		"warning\nError: unknown flag\nSee 'podman run --help'\n",
		`time="2026-01-02T03:04:05Z" level=error msg="unknown flag"`,
		"docker: unknown flag\n\nUsage:  docker run [OPTIONS] IMAGE\n\nRun 'docker run --help' for more information\n",
	} {
		var said lastWords
		if _, err := said.Write([]byte(text)); err != nil || said.line() != "unknown flag" {
			t.Errorf("%q: %q, %v", text, said.line(), err)
		}
	}
}
