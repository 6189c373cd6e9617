package preflight

import (
	"context"
	"errors"

	"lanjobs/task"
	"lanjobs/task/runner/users"
)

const OtherUserArg = "other-user"

// OtherUsers is not supported on Windows; users.Check refuses to start a node with other users.
type OtherUsers struct {
	Exe   string
	Clock task.Clock
}

func (*OtherUsers) SetUp(context.Context, *users.User, task.ExecutionID, *Request) (*Program, error) {
	return nil, errors.ErrUnsupported
}

func (*OtherUsers) Clear(context.Context, *users.User, task.ExecutionID, string) error {
	return errors.ErrUnsupported
}

func (*OtherUsers) Close() {}

func OtherUserMain() int { return 2 }
