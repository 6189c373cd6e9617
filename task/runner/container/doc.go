// Package container runs the command of an attempt in a container of docker or podman, and makes that container end with the lease.
//
// It owns the calls of these runtimes and the two processes that tie a container to the guard. It knows no leases and no jobs.
//
// # Three processes
//
//	node       pulls the image and starts the container, which runs nothing of the task yet
//	init       this program as process 1 of the container; it finds the command, and starts it when the stand-in connects
//	stand-in   this program as the guard's command; it lends init its output pipes, passes on signals, and ends as the command has ended
//
// When the connection of the stand-in closes, init exits, and the kernel kills all other processes of the container. So whatever ends a
// command also ends its container, and no runtime has to answer for that. Runtimes never run below the guard, which would take their
// background processes for those of a task.
//
// # When something fails
//
//	node, guard or both are killed   the task ends as it does without a container; if the guard dies, the kernel kills the stand-in
//	the lease ends during the start  no stand-in comes, so init exits: when its socket is removed, the node is gone, or after startPatience
//	the runtime hangs                nothing starts, and each call but a pull has a time limit; running tasks are still stopped in time
//	the runtime restarts             it stops its containers; init notes that (Fate), so that the task gets no blame
//	memory runs out                  if the kernel kills one process, init ends the container, and notes whose limit it was
//	the image is for another CPU     init notes the failed exec, and the task moves as it does without an image
//	the registry refuses a pull      the job goes on with the image that it has pulled here before (pull.go)
//	a write misses the mounts        it fails if the container can also write to a folder of the user (readonly.go)
//	a task leaves unmounted files    init names one (unmounted_linux.go), and keeps those that were moved from a folder of the user (rescue_linux.go)
//	the runtime keeps a container    it has no process; Runtimes.Sweep removes it
package container
