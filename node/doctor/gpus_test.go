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
		{gpus.Found{Choice: gpus.None}, task.LevelOK, "--gpus none"},
	} {
		if f := cards(&Facts{GPUs: c.found}); f.Level != c.level || !strings.Contains(f.Text, c.text) {
			t.Errorf("%+v lacks %q", f, c.text)
		}
	}
}
