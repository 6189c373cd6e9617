// Relay stands in for a Windows program that the tests lack. It lets the test run the Linux program of that name, and ends as that does.
package main

import (
	"bytes"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

func main() {
	dir, err := os.Getwd()
	if err != nil {
		log.Fatal(err)
	}
	call, err := json.Marshal(append([]string{dir, strings.TrimSuffix(filepath.Base(os.Args[0]), ".exe")}, os.Args[1:]...))
	if err != nil {
		log.Fatal(err)
	}
	answer, err := http.Post(os.Getenv("RELAY"), "application/json", bytes.NewReader(call))
	if err != nil {
		log.Fatal(err)
	}
	size, _ := strconv.ParseInt(answer.Header.Get("Output-Bytes"), 10, 64)
	_, _ = io.CopyN(os.Stdout, answer.Body, size)
	_, _ = io.Copy(os.Stderr, answer.Body)
	if answer.StatusCode != http.StatusOK {
		os.Exit(-1129203192) // AVERROR_ENCODER_NOT_FOUND: ffmpeg ends with its negative error codes
	}
}
