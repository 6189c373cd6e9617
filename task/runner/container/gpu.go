package container

import (
	"os"
	"strconv"
	"strings"

	"lanjobs/task"
)

// gpuArgs gives a container the cards of its attempt, unless image_args do that. Among several cards, the vendor's variable chooses.
func (r *Runtime) gpuArgs(s *Spec) (args []string) {
	if _, given := task.ImageFlag(s.Args, "--gpus"); given || len(s.GPUs) == 0 {
		return nil
	}
	switch vendor := s.GPUs[0].Vendor; {
	case vendor == task.GPUNvidia && r.podman: // the names of the Container Device Interface
		return task.Map(s.GPUs, func(g task.GPU) string { return "--device=nvidia.com/gpu=" + strconv.Itoa(g.Index) })
	case vendor == task.GPUNvidia: // the value is a line of CSV, so a list needs quotes
		return []string{`--gpus="device=` + strings.Join(task.Map(s.GPUs, func(g task.GPU) string { return g.ID }), ",") + `"`}
	case vendor == task.GPUAMD:
		return []string{"--device=/dev/kfd", "--device=/dev/dri"}
	}
	if _, err := os.Stat("/dev/dri"); err != nil { // the card is known only by a label
		return nil
	}
	return []string{"--device=/dev/dri"}
}
