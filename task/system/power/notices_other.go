//go:build !darwin

package power

import "errors"

func listenForSleep(relay) error { return errors.New("only the node of a Mac uses this command") }

// SystemDarkWakes returns nil, because this system announces each waking.
func SystemDarkWakes() DarkWakes { return nil }
