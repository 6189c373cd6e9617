package doctor

import (
	"strings"
	"testing"

	"lanjobs/node/gpus"
	"lanjobs/task"
)

func TestDoctorSaysWhyNoCardIsOffered(t *testing.T) {
	all := []task.GPU{{Vendor: task.GPUNvidia, Name: "first", MemoryMB: 8 << 10}, {Index: 1, Vendor: task.GPUNvidia, Name: "second"}}
	for _, c := range []struct {
		found gpus.Found
		level task.Level
		text  string
	}{
		{gpus.Found{All: all, Offered: all[:1], Choice: "0"}, task.LevelOK, "offers card 0 (first, 8Gi), because of --gpus 0"},
		{gpus.Found{Notes: []string{"nvidia-smi is not installed"}}, task.LevelOK, "not installed"},
		{gpus.Found{Notes: []string{"nvidia-smi printed nothing"}, Broken: true}, task.LevelWarn, "printed nothing"},
		{gpus.Found{All: all, Choice: "2", Missing: []int{2}}, task.LevelWarn, "no card 2"},
		{gpus.Found{All: all, Offered: all[:1]}, task.LevelOK, "not the processor's graphics unit"},
		{gpus.Found{All: all, Offered: all, Others: []task.GPU{{Vendor: task.GPUAMD}}}, task.LevelOK, "--gpus amd"},
		{gpus.Found{Choice: "1", Missing: []int{1}, Broken: true, Slow: true}, task.LevelWarn, "keeps asking"},
		{gpus.Found{Choice: gpus.None}, task.LevelOK, "--gpus none"},
	} {
		if f := cards(&Facts{GPUs: c.found}); f.Level != c.level || !strings.Contains(f.Text+f.Fix, c.text) {
			t.Errorf("%+v lacks %q", f, c.text)
		}
	}
}
