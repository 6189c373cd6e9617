// Package manual reads the pages of the manual for tests. It is not a part of the program. A page has marks for it: HTML comments on lines of
// their own.
//
// # Help topics
//
// The files in cli/topics are written from the marked parts of the pages, so that a topic and its page cannot disagree.
//
//	<!-- help NAME… -->       the following part of the page belongs to these topics
//	<!-- end help -->         ends that part, as the next mark also does
//	<!-- help NAME: TEXT -->  a paragraph that only the topic has, such as its title
//
// After a change to such a part, type:
//
//	go test ./cli/tests/manual -update
//
// # Examples
//
// TestNetExamplesOfTheManual in cli/tests/e2e follows each page on a new cluster. It types the blocks of the kind sh, runs those of the kinds
// yaml and "sh task" as jobs, and saves those of a kind such as "sh file NAME". testdata/reader.txtar has the files and programs that they expect,
// and checks that they have reached their goal. A page that names TestNetSlowExamplesOfTheManual is followed in the same way, but not in CI.
//
// A block of the kind text directly below an example shows its output. The test runs that example at a terminal, and each line of the block
// must begin a line of the screen, in any order. Machine names, job ids, times and sizes may differ, and "…" stands for any text. A text
// block below a sentence is not compared.
//
// Two marks take examples away from that test. Each is about the next block, the rest of the section, or the rest of the page:
//
//	<!-- TestNetReadmeAtDefaultTempo runs this section. -->
//	<!-- No test runs this block: it needs a Mac. -->
//
// A test that a mark names reads the example from the page, and has no copy of it.
// Whether they run or not, the tests in cli/manual_test.go give all commands of lanjobs and all job files to the program's parsers.
// YAML for another program has a second word in its kind, as in "yaml prometheus".
package manual
