package follow

import "lanjobs/task"

// Except returns a display that passes each event to handle first. d shows only those for which handle returns false.
func Except(d Display, handle func(task.Event) bool) Display { return &except{d, handle} }

type except struct {
	Display
	handle func(task.Event) bool
}

func (x *except) event(e task.Event) {
	if !x.handle(e) {
		x.Display.event(e)
	}
}
