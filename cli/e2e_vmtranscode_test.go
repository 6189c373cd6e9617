//go:build e2e && linux

package cli_test

var transcodeSteps []vmStep
