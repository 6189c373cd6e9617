package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	"lanjobs/cli/tests/chaos/chaostest"
)

// print prints its items through sed, which holds its output back until its buffer is full. It starts sed itself, because the kernel kills
// only the command, and not a shell's pipeline, when node and guard are both killed (docs/RULES.md).
func (a *attempt) print(ctx context.Context) error {
	sed := exec.Command("sed", "s/^/> /")
	sed.Stdout = os.Stdout
	out, err := sed.StdinPipe()
	if err := cmp.Or(err, sed.Start()); err != nil {
		return err
	}
	if os.Args[1] == chaostest.AsksForItems {
		var item string
		var more bool
		for item, more, err = a.api.Next(ctx); more; item, more, err = a.api.Next(ctx) {
			printItem(out, item)
		}
	} else {
		for _, item := range os.Args[1:] {
			printItem(out, item)
		}
	}
	return cmp.Or(out.Close(), sed.Wait(), err)
}

// printItem prints in two halves, so that a fault can come between them. Some first attempts hang there until their timeout.
func printItem(out io.Writer, item string) {
	text := chaostest.Printed(item)
	fmt.Fprint(out, text[:len(text)/2])
	if strings.HasSuffix(item, "7") && env("ATTEMPT") == "1" {
		time.Sleep(time.Hour)
	}
	time.Sleep(stepTime / 2)
	fmt.Fprint(out, text[len(text)/2:])
}
