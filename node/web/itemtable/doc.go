// Package itemtable makes the table that has a row for each item of a list: the dashboard's CSV file, and the output of -o csv.
//
// Table takes plain rows, so they may come from a job or from the record of --sync. The values of `lanjobs task output`, and the fields of a
// last line that is a flat JSON object, become further columns.
//
// The header depends on every row, so nothing is written before the last row is known. Many rows wait in a temporary file.
//
//	output is lost or too long   the row's note says so, and so does Table.Warnings
//	there are too many names     the same; the first MaxFurtherColumns get a column
//	the temporary file fails     WriteCSV returns the error before it writes anything
package itemtable
