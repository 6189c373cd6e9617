// Package sheet writes CSV files (RFC 4180) that a spreadsheet opens without running or changing their text.
//
// A spreadsheet guesses the type of each cell, whether or not it is quoted. It runs =1+2, drops the zero of 01234, and turns 1/2 into a
// date. So such a cell gets an apostrophe in front, as OWASP's page "CSV Injection" advises for formulas. So does a cell that begins with
// an apostrophe itself: a program gets the text back by removing one.
//
// A file for programs (Typed) has the apostrophe only before a formula.
//
// encoding/csv cannot quote every text, and drops carriage returns when it ends lines with CRLF.
package sheet
