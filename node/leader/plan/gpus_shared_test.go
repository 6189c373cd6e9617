package plan_test

import (
	"testing"

	"lanjobs/task"
)

func TestGPUMemoryOnADGXSparkIsBookedAsMemoryToo(t *testing.T) {
	spark := withCards("spark", 16)
	spark.GPUs[0].Name = "NVIDIA GB10"
	card, memory := gpuStage(1, 0), gpuStage(1, 0)
	card.Resources.GPUMemoryMB, memory.Resources.MemoryMB = 10<<10, 4<<10 // 80 % of 16Gi holds 4Gi or 10Gi, but not both
	for _, order := range [][]task.StageSpec{{card, memory}, {memory, card}} {
		f := newFarm(t, spark)
		f.submit("first", order[0], 50)
		f.step()
		f.submit("second", order[1], 50)
		f.step()
		if f.s.Leases.Len() != 1 {
			t.Errorf("running %s", f.running())
		}
	}
}
