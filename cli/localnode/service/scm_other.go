//go:build !windows

package service

import "context"

// newSCM is never called on systems other than Windows.
func newSCM() Manager { return nil }

// Managed just calls run. Only on Windows does a service have to talk to the service manager.
func Managed(ctx context.Context, run func(context.Context) error) error { return run(ctx) }
