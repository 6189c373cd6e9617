// Package plaintext decodes the text files that people write: job files, lists, env files, tokens and passphrases.
//
// Editors and shells save the same text as UTF-8 or UTF-16, with or without a byte-order mark, and end lines with LF, CRLF or CR. This
// package reads all of these. It never guesses a code page such as Windows-1252, because a wrong guess would change a password or a
// file name unnoticed.
package plaintext
