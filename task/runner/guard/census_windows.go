package guard

// censuses is empty on Windows, where a job object knows the processes of its task.
type censuses struct{}

// census is never taken on Windows.
type census struct{}
