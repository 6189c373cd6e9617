// Package receipts remembers which files the commands of this machine have delivered, and what each was made from. So a later command can
// tell lanjobs' own files from the user's, without storing anything in the user's folder. It knows neither jobs nor the API.
//
// The receipts lie in up to 256 files named receipts-XX, one line of JSON for each. All receipts of one folder are in one file, and a later
// line replaces an earlier one for the same path. They are a cache: none is needed to open what users have stored.
//
// # When something fails
//
//	a receipt is lost or damaged    its file counts as the user's, so it is backed up before it is replaced
//	two commands write at once      each appends whole lines; a compaction may lose the other's latest ones
package receipts
