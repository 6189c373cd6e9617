//go:build !linux && !darwin && !windows

package share

func mountOf(string) (Mount, error) { return Mount{}, nil }
