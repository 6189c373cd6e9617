// Package plaintext decodes the text files that people write: job files, lists, env files and tokens.
//
// Editors and shells save the same text as UTF-8, or as UTF-16 with a byte-order mark, and end lines with LF, CRLF or CR. This package
// reads all of these. It never guesses an encoding such as Windows-1252, because a wrong guess would change a password or a file name
// unnoticed.
package plaintext
