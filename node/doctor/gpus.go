package doctor

import (
	"strings"

	"lanjobs/node/gpus"
	"lanjobs/task"
)

// cards says which graphics cards this machine offers, or why it has none.
func cards(f *Facts) task.Finding {
	g := &f.GPUs
	notes := strings.Join(g.Notes, "; ")
	switch {
	case g.Choice == gpus.None:
		return ok("jobs get no card, because of --gpus none. To change that: lanjobs restart --gpus auto")
	case g.Lacking() != nil:
		return warn(g.Lacking().Error(), "lanjobs restart --gpus auto")
	case g.Broken:
		return warn("no NVIDIA card is offered: "+notes, "Run nvidia-smi yourself, and mend its driver; after an update, reboot. The node looks again every minute.")
	case len(g.Offered) == 0:
		return ok("no card was found: " + notes + ". The label gpu=true offers one of another kind")
	}
	text := "offers " + gpus.List(g.Offered)
	if len(g.Offered) < len(g.All) {
		text += ", because of --gpus " + string(g.Choice)
	}
	if len(g.Others) > 0 {
		text += "; only the vendor of the largest card is offered, so not " + gpus.List(g.Others)
	}
	return ok(text)
}
