package watcher

import "errors"

func adoptOrphans() error { return errors.ErrUnsupported }

func keepProgram(exe string) string { return exe }

func killGroup(string) {}
