package follow

import "lanjobs/task/apitype"

// WithMoveHint returns a display that also passes the first apitype.JobView.MoveHint to say.
func WithMoveHint(d Display, say func(hint string)) Display { return &hinting{Display: d, say: say} }

type hinting struct {
	Display
	say  func(string)
	said bool
}

func (h *hinting) update(jobs []apitype.JobView) {
	for i := range jobs {
		if hint := jobs[i].MoveHint; hint != "" && !h.said {
			h.said = true
			h.say(hint)
		}
	}
	h.Display.update(jobs)
}
