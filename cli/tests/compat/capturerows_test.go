//go:build e2e && linux

package compat

import (
	"os"
	"slices"
	"time"

	"lanjobs/cli/terminal/exit"
)

// sweep has a table whose rows have printed their answers, in two runs. One row has failed.
func (s *syncCapturer) sweep(folder string, flags ...string) syncLine {
	const (
		fit       = noteItem + `test "$2" != 0 || exit 3; echo "fitting $1"; echo "{\"loss\": $(($2 * 2))}"` + "\n"
		firstRows = "model,steps\nsmall,10\nbroken,0\n"
		allRows   = firstRows + "large,20\n"
	)
	line := syncLine{
		Folder:    folder,
		Args:      slices.Concat([]string{"run", "--sync", "--here", "--csv", "grid.csv"}, flags, []string{"--", "sh", "fit.sh", "{model}", "{steps}"}),
		Failed:    []string{"broken"},
		NewSource: "grid.csv",
		NewItem:   "new",
	}
	s.enter(line)
	s.put("fit.sh", fit, time.Hour)
	s.put("grid.csv", firstRows, time.Hour)
	s.put(spareSource, allRows+"new,30\n", time.Hour)
	s.run(line.Args, exit.Bad, "broken", "small")
	s.put("grid.csv", allRows, 50*time.Minute)
	s.run(line.Args, exit.Bad, "broken", "large")
	return line
}

// orderedSweep prints all that its rows have printed. They run in the current folder.
func (s *syncCapturer) orderedSweep() syncLine {
	line := s.sweep("sweep-ordered", "-k")
	line.Prints = []string{"fitting small\n{\"loss\": 20}\nfitting large\n{\"loss\": 40}\n"}
	return line
}

// tableSweep prints the answers as a table. Its rows run in private folders.
func (s *syncCapturer) tableSweep() syncLine {
	line := s.sweep("sweep-table", "--files", "fit.sh", "-o", "csv")
	line.Prints = []string{"mini", ",20\r\n", ",40\r\n"} // the machine, and the last column
	return line
}

// rowsWithFiles has rows that each get a file of their own, and make a result.
func (s *syncCapturer) rowsWithFiles() syncLine {
	const rows = "name,scan\nfirst,scans/a.png\nsecond,scans/b c.png\n"
	line := syncLine{
		Folder: "rows-with-files",
		Args: []string{"run", "--sync", "--csv", "rows.csv", "--files", "{scan}", "--results", "text/{name}.txt", "--",
			"sh", "-c", toUpper, "sh", "{scan}", "text/{name}.txt"},
		Made:      []string{"text/first.txt", "text/second.txt"},
		NewSource: "rows.csv",
		NewItem:   "scans/c.png",
		NewResult: "text/third.txt",
		NewText:   "THIRD SCAN\n",
	}
	s.enter(line)
	s.putScans()
	s.put("scans/c.png", "third scan\n", time.Hour)
	s.put("rows.csv", rows, time.Hour)
	s.put(spareSource, rows+"third,scans/c.png\n", time.Hour)
	s.run(line.Args, exit.Done, "scans/a.png", "scans/b c.png")
	return line
}

// reported has a report beside each result.
func (s *syncCapturer) reported() syncLine {
	line := syncLine{
		Folder: "reported",
		Args: []string{"run", "--sync", "--each", "scans/*.png", "--results", "text/{/.}.txt", "--reports", "text/{/.}.log", "--",
			"sh", "-c", toUpper + `; wc -c < "$1" > "$3"`, "sh", "{}", "text/{/.}.txt", "text/{/.}.log"},
		Made:      []string{"text/a.txt", "text/b c.txt"},
		NewSource: "scans/new.png",
		NewResult: "text/new.txt",
		NewText:   "NEW\n",
		NewReport: "text/new.log",
	}
	s.enter(line)
	s.putScans()
	s.run(line.Args, exit.Done, "scans/a.png", "scans/b c.png")
	return line
}

// emptyResult has an empty result that another program has left.
func (s *syncCapturer) emptyResult() syncLine {
	line := scanLine("doubt-empty")
	line.Doubtful = []string{"text/empty.txt"}
	s.enter(line)
	s.putScans()
	s.put("scans/empty.png", "third scan\n", time.Hour)
	s.put("text/empty.txt", "", time.Minute)
	s.run(adopting(line), exit.Bad, "scans/a.png", "scans/b c.png")
	return line
}

// cutVideo has a result that was cut off. Its source is gone, so only the record knows of the doubt.
func (s *syncCapturer) cutVideo() syncLine {
	const source, result = "Videos/a.mov", "Small/a.mp4"
	line := s.videos("doubt-video")
	line.Doubtful = []string{result}
	line.Made = slices.DeleteFunc(line.Made, func(made string) bool { return made == result })
	s.check(os.Truncate(s.create(result), 600))
	s.run(line.Args, exit.Bad)
	s.check(os.Remove(s.create(source)))
	s.run(line.Args, exit.Bad)
	return line
}
