package fsm

import "lanjobs/task"

// image adds a stage that has ended because its image could not be pulled.
func (w laterWork) image() {
	st := stage("main", 1)
	st.Image, st.ImageArgs, st.Retry.Attempts = "absent", []string{"--shm-size", "2g"}, 1
	w.must(submit("jimage", st))
	w.end(w.lease("jimage", 0), task.Outcome{End: task.EndSetupFailed, Message: "cannot pull image absent"})
	w.must(&ExpireJob{Job: "jimage", SetupOf: "main"})
}
