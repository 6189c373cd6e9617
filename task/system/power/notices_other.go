//go:build !darwin

package power

import "errors"

func listenForSleep(relay) error { return errors.New("only the node of a Mac uses this command") }
