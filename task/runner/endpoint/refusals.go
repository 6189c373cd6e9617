package endpoint

import (
	"errors"
	"fmt"
	"net/http"

	"lanjobs/task"
)

// RefusalWatcher is a Backend that wants to know which outputs a task has failed to set. Backend.Output does not see all of them, because
// the endpoint refuses some itself.
type RefusalWatcher interface {
	OutputRefused(name string, err error)
}

// tellingRefusals returns a handler that passes each error of put to the RefusalWatcher.
func (e *Endpoint) tellingRefusals(put handler) handler {
	watcher, isWatched := e.Backend.(RefusalWatcher)
	return func(req *http.Request) (any, error) {
		response, err := put(req)
		if err != nil && isWatched {
			watcher.OutputRefused(req.PathValue("name"), refusalOf(err))
		}
		return response, err
	}
}

// refusalOf explains the error of an output to a person who has not seen its request.
func refusalOf(err error) *task.Problem {
	if _, isTooLong := errors.AsType[*http.MaxBytesError](err); isTooLong {
		return task.NewProblem(task.ErrTooLarge, fmt.Sprintf("the value has more than %d bytes", task.MaxOutputBytes),
			"save the data in a file and use the file's name as the output")
	}
	return problemOf(err)
}
