package main

import (
	"io"
	"strings"
	"testing"
)

func TestSlowestTestsComeFirst(t *testing.T) {
	const events = `{"Action":"pass","Package":"lanjobs/a","Test":"TestSlow","Elapsed":12.2}
{"Action":"pass","Package":"lanjobs/a","Test":"TestFast","Elapsed":0.5}
{"Action":"fail","Package":"lanjobs/a","Test":"TestSlower/case","Elapsed":100}
{"Action":"fail","Package":"lanjobs/a","Elapsed":113}`
	results, err := readEvents(strings.NewReader(events), io.Discard, false)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	printSlowest(results, &out)
	if want := "slow:  100 s  a TestSlower/case\nslow:   12 s  a TestSlow\n"; out.String() != want {
		t.Errorf("got\n%swant\n%s", &out, want)
	}
}
