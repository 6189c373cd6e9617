package container

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/cgroup"
	"lanjobs/task/runner/preflight"
)

func TestRunArgs(t *testing.T) {
	docker, rootless := Runtime{cpu: true, memory: true}, Runtime{podman: true, Rootless: true}
	const driver = "--env=NVIDIA_DRIVER_CAPABILITIES="
	compute := Image{env: []string{"NVIDIA_DRIVER_CAPABILITIES=compute"}}
	withEnv := func(name, value string) Command {
		return Command{Request: &preflight.Request{Stage: task.StageSpec{Env: []task.KV{{Name: "CACHE", Value: "~/cache"}, {Name: name, Value: value}}}}}
	}
	limits := cgroup.Limits{MilliCPU: 1500, MemoryMB: 64}
	nvidia := []task.GPU{{Index: 1, Vendor: task.GPUNvidia, ID: "GPU-b"}, {Index: 2, Vendor: task.GPUNvidia, ID: "GPU-c"}}
	for name, c := range map[string]struct {
		runtime Runtime
		spec    Spec
		want    []string // in this order
		without string   // no argument begins with it
	}{
		"user":             {docker, Spec{}, []string{"--user=1000:100", "--group-add=44"}, "--cpus"},
		"remapped users":   {Runtime{remapped: true}, Spec{}, []string{"--user=1000:100", "--userns=host"}, "--annotation"},
		"rootless":         {rootless, Spec{}, []string{"--user=0:0"}, "--group-add"},
		"own mapping":      {rootless, Spec{Args: []string{"--userns=keep-id"}}, nil, "--user="},
		"limits":           {docker, Spec{Limits: limits}, []string{"--cpus=1.5", "--memory=64m", "--memory-swap=64m"}, "--gpus"},
		"no cgroups":       {rootless, Spec{Limits: limits}, nil, "--cpus"},
		"own memory":       {docker, Spec{Limits: limits, Args: []string{"-m", "1g"}}, []string{"--cpus=1.5"}, "--memory"},
		"last word":        {docker, Spec{Args: []string{"--user", "root", "--pull=always"}}, []string{"--user=1000:100", "--user", "root", "--pull=always", "--detach", "--pull=never", "id"}, "--device"},
		"nvidia in docker": {docker, Spec{GPUs: nvidia}, []string{`--gpus="device=GPU-b,GPU-c"`}, "--device"},
		"nvidia in podman": {rootless, Spec{GPUs: nvidia}, []string{"--device=nvidia.com/gpu=1", "--device=nvidia.com/gpu=2"}, "--gpus"},
		"own cards":        {docker, Spec{GPUs: nvidia, Args: []string{"--gpus", "all"}}, []string{"--gpus", "all"}, "--gpus="},
		"--gpus in podman": {rootless, Spec{GPUs: nvidia, Args: []string{"--gpus", "all", "--shm-size", "2g", "--gpus=1"}},
			[]string{"--device=nvidia.com/gpu=1", "--shm-size", "2g", "--rm"}, "--gpus"},
		"the value of --gpus":   {rootless, Spec{GPUs: nvidia, Args: []string{"--gpus", "all"}}, nil, "all"},
		"--gpus without a card": {rootless, Spec{Args: []string{"--gpus", "all"}}, []string{"--gpus", "all"}, "--device"},
		"--gpus for a label":    {rootless, Spec{GPUs: []task.GPU{{}}, Args: []string{"--gpus", "all"}}, []string{"--gpus", "all"}, "--device=nvidia"},
		"podman in WSL":         {Runtime{podman: true, wsl: true}, Spec{GPUs: nvidia}, []string{"--device=nvidia.com/gpu=all"}, "--device=nvidia.com/gpu=1"},
		"jetson":                {docker, Spec{GPUs: []task.GPU{{Vendor: task.GPUNvidia, ID: "0", Name: "Orin (nvgpu)"}}}, []string{`--gpus="device=0"`, "--runtime=nvidia"}, "--device"},
		"jetson in podman":      {rootless, Spec{GPUs: []task.GPU{{Vendor: task.GPUNvidia, Name: "NVIDIA Thor"}}}, []string{"--device=nvidia.com/gpu=all"}, "--runtime"},
		"video encoder":         {docker, Spec{GPUs: nvidia, Command: withEnv("TOKEN", "secret")}, []string{driver + "compute,utility,video,graphics"}, "--env=TOKEN"},
		"encoder of own cards":  {docker, Spec{Args: []string{"--gpus=all"}}, []string{driver + "compute,utility,video,graphics", "--gpus=all"}, "--device"},
		"the image's libraries": {docker, Spec{GPUs: nvidia, Image: compute}, []string{driver + "compute"}, driver + "compute,"},
		"the job's libraries": {docker, Spec{GPUs: nvidia, Image: compute, Command: withEnv("NVIDIA_DRIVER_CAPABILITIES", "${NVIDIA_DRIVER_CAPABILITIES},video")},
			[]string{driver + "compute,video"}, "--device"},
		"no card, no libraries": {docker, Spec{}, nil, driver},
		"amd":                   {docker, Spec{GPUs: []task.GPU{{Vendor: task.GPUAMD}}}, []string{"--device=/dev/kfd", "--device=/dev/dri"}, "--gpus"},
		"docker's mounts":       {docker, Spec{Mounts: []Mount{{Path: `/a,"b`, ReadOnly: true}}}, []string{`--mount=type=bind,"source=/a,""b","target=/a,""b",readonly`}, "--volume"},
		"podman's mounts": {rootless, Spec{Mounts: []Mount{{Path: "/a,b", ReadOnly: true}, {Path: "/c:d"}}},
			[]string{"--volume=/a,b:/a,b:ro", "--mount=type=bind,source=/c:d,target=/c:d"}, "--volume=/c"},
	} {
		c.spec.Exe, c.spec.Image.ID = "/usr/bin/lanjobs", "id"
		c.spec.Command.Request = cmp.Or(c.spec.Command.Request, &preflight.Request{})
		args := c.runtime.runArgs(&c.spec, account{1000, 100, []int{44}}, identity{})
		rest := args
		for _, want := range c.want {
			at := slices.Index(rest, want)
			if at < 0 {
				t.Errorf("%s: %s is missing or early in %q", name, want, args)
			}
			rest = rest[at+1:]
		}
		if slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, c.without) }) {
			t.Errorf("%s: %s is in %q", name, c.without, args)
		}
	}
}
