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
	if a, b := spec.Stages[0].GuardsImage, spec.Stages[1].GuardsImage; !a || b {
		t.Errorf("got GuardsImage %t with an image and %t without, want true and false", a, b)
	}
	if stored.Stages[0].GuardsImage {
		t.Error("a lenient stage has GuardsImage, want none")
	}
	if spec.Only(task.ForSync).Sum() != stored.Only(task.ForSync).Sum() {
		t.Error("the digests for --sync differ, want them equal")
	}
}
