// Package jobtext guesses where a valid job file is probably not written as its author means it, such as a $HOME that stays as it is.
// It reads the facts that the parser has collected in a jobfile.Writing. Package guess checks what the job does, and has the rules for
// all guesses.
//
//	notes.go         all notes in their order; scripts, lists and what YAML has joined or cut
//	inert.go         what looks as if it did something, but does not
//	placeholders.go  a placeholder of lanjobs run in a job file
//	keys.go          GPUs, images and parameters
package jobtext
