//go:build e2e && linux

package compat

import (
	"time"

	"lanjobs/cli/terminal/exit"
)

// replaced has a name that a scanner has used three times in one day, so two results of that name are kept.
func (s *syncCapturer) replaced() syncLine {
	line := scanLine("replaced")
	line.ReusedSource, line.ReusedResult = "scans/a.png", "text/a.txt"
	s.enter(line)
	s.putScans()
	s.run(line.Args, exit.Done, "scans/a.png", "scans/b c.png")
	s.put(line.ReusedSource, "another letter\n", 50*time.Minute)
	s.run(line.Args, exit.Done, line.ReusedSource)
	s.put(line.ReusedSource, "yet another letter\n", 40*time.Minute)
	s.run(line.Args, exit.Done, line.ReusedSource)
	return line
}

// replacedVideos has a name that a camera has used twice.
func (s *syncCapturer) replacedVideos() syncLine {
	line := s.videos("replaced-videos")
	line.ReusedSource, line.ReusedResult = "Videos/2019/b.mkv", "Small/2019/b.mp4"
	s.putClip(line.ReusedSource, "yellow")
	s.run(line.Args, exit.Done)
	return line
}

// replacedByTwoLines has two lines that have each kept a file in the same .lanjobs-replaced.
func (s *syncCapturer) replacedByTwoLines() []syncLine {
	const toCopy = noteItem + `mkdir -p text; cp "$1" "$2"`
	texts := scanLine("replaced-by-two-lines", "--name", "texts")
	texts.ReusedSource, texts.ReusedResult = "scans/a.png", "text/a.txt"
	copies := syncLine{
		Folder: texts.Folder,
		Args: []string{"run", "--name", "copies", "--sync", "--each", "scans/*.png", "--results", "text/{/.}.copy", "--",
			"sh", "-c", toCopy, "sh", "{}", "text/{/.}.copy"},
		Made:         []string{"text/a.copy", "text/b c.copy"},
		NewSource:    "scans/new.png",
		NewResult:    "text/new.copy",
		NewText:      "new\n",
		ReusedSource: "scans/a.png",
		ReusedResult: "text/a.copy",
	}
	lines := []syncLine{texts, copies}
	s.enter(texts)
	s.putScans()
	for _, line := range lines {
		s.run(line.Args, exit.Done, "scans/a.png", "scans/b c.png")
	}
	s.put("scans/a.png", "another letter\n", 50*time.Minute)
	for _, line := range lines {
		s.run(line.Args, exit.Done, "scans/a.png")
	}
	return lines
}
