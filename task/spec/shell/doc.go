// Package shell knows which parts of a job an interpreter reads as program text. It is pure, and starts nothing.
//
// For a command it inserts the values of variables so that a name stays data (Command.Expand). It replaces each value by a mark, finds
// the program text (findCode), and then quotes the values for sh (protectScript) or cmd (protectCmd). For any other interpreter it refuses
// a value that could change the program (check).
//
// The author's own variables in shell code are not inserted: LeaveVariables leaves them to the shell when a job file is loaded.
//
// For a script it tells which interpreter the script was written for (Shebang, WrittenFor), and what a script of sh does (OutlineOf).
// Ask it instead of searching shell text with patterns, which know neither quotes nor comments. It also finds what submit refuses in a
// script (EchoWithEscape, SavingTrap), and adds the checks with which a script runs (Checked).
//
// # When something fails
//
//	a name cannot be inserted safely   the error shows a safe form of the command, and the command does not start
//	a program is not in the list       its arguments count as data, and get the values as they are
//	a script of sh cannot be parsed    only plain values are inserted; any other is refused
//	a job's script cannot be parsed    it gets no checks, so each failure in a pipe counts
//	a script of sh is misread          the name may be quoted wrongly, but cannot run: a name with syntax is never a part of the script's text
package shell
