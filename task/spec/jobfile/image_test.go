package jobfile

import (
	"testing"

	"lanjobs/task"
)

func TestNewStagesWithAnImageGuardIt(t *testing.T) {
	text := []byte("name: j\nimage: python\nstages:\n- {name: a, run: x}\n- {name: b, run: x, image: ''}\n")
	spec, diags := Load("f", text, Options{})
	stored, more := Load("f", text, Options{Lenient: true})
	if len(diags)+len(more) > 0 {
		t.Fatal(diags, more)
	}
	if !spec.Stages[0].GuardsFiles {
		t.Error("a new stage lacks GuardsFiles")
	}
	if stored.Stages[0].GuardsFiles {
		t.Error("a lenient stage has GuardsFiles, want none")
	}
	if spec.Only(task.ForSync).Sum() != stored.Only(task.ForSync).Sum() {
		t.Error("the digests for --sync differ, want them equal")
	}
}
