// Relay stands in for a Windows program that the tests lack. It lets the test run the Linux program of that name, and ends as that does.
package main

import (
	"bytes"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"os"
)

func main() {
	dir, err := os.Getwd()
	if err != nil {
		log.Fatal(err)
	}
	call, err := json.Marshal(append([]string{dir}, os.Args[1:]...))
	if err != nil {
		log.Fatal(err)
	}
	answer, err := http.Post(os.Getenv("RELAY"), "application/json", bytes.NewReader(call))
	if err != nil {
		log.Fatal(err)
	}
	_, _ = io.Copy(os.Stderr, answer.Body)
	if answer.StatusCode != http.StatusOK {
		os.Exit(-1129203192) // AVERROR_ENCODER_NOT_FOUND: ffmpeg ends with its negative error codes
	}
}
