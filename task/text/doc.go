// Package text has no code. Its packages read and write text, and know nothing of jobs.
//
// What people type and save:
//
//	names       the rules for names
//	duration    lengths of time, such as 1h30m
//	version     orders the versions of lanjobs
//	plaintext   text files in UTF-8 or UTF-16, with any line ends
//	typo        the word that a person has probably meant
//	lazy        regular expressions that are compiled at their first use
//
// What people read:
//
//	wording     counts and lists in sentences
//	size        amounts of memory and disk space
//	clip        shortens a text without splitting a character
//	termtext    a task's output as safe text for terminals, pages and messages
//	paste       quotes and marks the commands that lanjobs prints, so that no line break falls inside one
package text
