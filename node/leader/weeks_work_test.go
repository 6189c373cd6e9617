package leader

import (
	"math/rand/v2"

	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
)

// The queues of a simCluster.
const (
	queueOfTwo  = "two"
	clusterLock = "lock"
	machineLock = "machine-lock"
)

var (
	threePeople = []string{"anna", "ben", "carla"}
	mixedQueues = []string{task.DefaultQueue, task.DefaultQueue, task.DefaultQueue, task.DefaultQueue, queueOfTwo, clusterLock, machineLock}

	oneSlot      = []machineSize{{slots: 1, gpus: 1}}
	oneMachine   = []machineSize{{slots: 3, gpus: 1}}
	fourMachines = []machineSize{{slots: 1}, {slots: 2}, {slots: 2, gpus: 1}, {slots: 3, gpus: 2}}
)

// jobShape draws the stages of a job.
type jobShape func(*rand.Rand) []task.StageSpec

func simStage(name string, shards int, needs ...string) task.StageSpec {
	stage := plantest.Stage(name, shards, task.Minute, needs...)
	stage.Retry.Initial = 25 * task.Second
	stage.Retry.JitterPct = 0
	return stage
}

func singleTask(*rand.Rand) []task.StageSpec { return []task.StageSpec{simStage("main", 1)} }

func taskList(r *rand.Rand) []task.StageSpec {
	stage := simStage("main", 2+r.IntN(8))
	stage.Parallelism = r.IntN(3)
	return []task.StageSpec{stage}
}

func pipeline(r *rand.Rand) []task.StageSpec {
	return []task.StageSpec{simStage("split", 1), simStage("work", 1+r.IntN(3), "split"), simStage("join", 1, "work")}
}

func training(r *rand.Rand) []task.StageSpec {
	train := simStage("train", 1+r.IntN(2))
	train.Resources.MilliGPU = drawOne(r, []int{task.WholeGPU, task.WholeGPU, task.WholeGPU / 2})
	eval := simStage("eval", 1, "train")
	eval.Resources = train.Resources
	if r.IntN(2) == 0 {
		return []task.StageSpec{train, eval}
	}
	train.Needs = []string{"load"}
	return []task.StageSpec{simStage("load", 1), train, eval}
}

// hungry needs memory in one of its stages.
func hungry(r *rand.Rand) []task.StageSpec {
	stages := drawOne(r, []jobShape{singleTask, taskList, pipeline, backup})(r)
	stages[r.IntN(len(stages))].Resources.MemoryMB = drawOne(r, []int{1 << 10, 5 << 10, 9 << 10, 12 << 10})
	return stages
}

func onAllCores(*rand.Rand) []task.StageSpec {
	stage := simStage("main", 1)
	stage.Resources.MilliCPU = simCores * 1000
	return []task.StageSpec{stage}
}

// onOneMachine returns the shape of a job that names one of some machines.
func onOneMachine(sizes []machineSize) jobShape {
	return func(r *rand.Rand) []task.StageSpec {
		at := r.IntN(len(sizes))
		shapes := []jobShape{singleTask, singleTask, hungry}
		if sizes[at].gpus > 0 {
			shapes = append(shapes, training)
		}
		stages := drawOne(r, shapes)(r)
		for i := range stages {
			stages[i].Require = []task.Requirement{{Label: "node", Op: task.OpEqual, Values: []string{string(rune('a' + at))}}}
		}
		return stages
	}
}

func backup(*rand.Rand) []task.StageSpec {
	start := simStage("start", 1, "copy")
	start.When = task.WhenAlways
	start.Undoes = []string{"stop"}
	return []task.StageSpec{simStage("stop", 1), simStage("copy", 1, "stop"), start}
}

func drawOne[T any](r *rand.Rand, from []T) T { return from[r.IntN(len(from))] }

// jobMix says what the jobs of a simulation are drawn from.
type jobMix struct {
	people     []string
	priorities []int
	queues     []string
	shapes     []jobShape
}

// submit draws a job, and submits it several times.
func (mix jobMix) submit(c *simCluster, r *rand.Rand, times int) {
	person := drawOne(r, mix.people)
	spec := task.Spec{Priority: drawOne(r, mix.priorities), Queue: drawOne(r, mix.queues), Stages: drawOne(r, mix.shapes)(r)}
	for range times {
		c.submit(person, spec)
	}
}

// reportAll reports the tasks whose time is over. Some reports share an entry with each other, or with the commands that are queued.
func (c *simCluster) reportAll(r *rand.Rand) {
	for _, m := range c.machines {
		for c.reportOne(m) {
			if r.IntN(3) > 0 {
				c.settle()
			}
		}
	}
	c.settle()
}

// finishJobs runs the cluster until every job has ended.
func (c *simCluster) finishJobs(r *rand.Rand) {
	const mostTicks = 10_000
	for range mostTicks {
		c.tick()
		c.reportAll(r)
		if c.state.Jobs.Live() == 0 {
			return
		}
	}
	c.t.Fatalf("%d jobs never end", c.state.Jobs.Live())
}
