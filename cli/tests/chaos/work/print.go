package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"lanjobs/cli/tests/chaos/chaostest"
)

// print prints the items that are its arguments. Without arguments, it asks for one item after the other.
func (a *attempt) print(ctx context.Context) error {
	if len(os.Args) > 1 {
		for _, item := range os.Args[1:] {
			printItem(item)
		}
		return nil
	}
	item, more, err := a.api.Next(ctx)
	for ; more; item, more, err = a.api.Next(ctx) {
		printItem(item)
	}
	return err
}

// printItem prints in two halves, so that a fault can come between them. Some first attempts hang there until their timeout.
func printItem(item string) {
	text := chaostest.Printed(item)
	fmt.Print(text[:len(text)/2])
	if strings.HasSuffix(item, "7") && env("ATTEMPT") == "1" {
		time.Sleep(time.Hour)
	}
	time.Sleep(stepTime / 2)
	fmt.Print(text[len(text)/2:])
}
