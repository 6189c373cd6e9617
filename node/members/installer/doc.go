// Package installer hands lanjobs to machines that do not have it yet. It writes the lines of lanjobs token create --install, and serves what
// they fetch: a script, and then the program for their system. It does not admit anybody; the program joins with its token as usual.
//
// The line carries the SHA-256 of the script, and the script those of the programs. So neither needs TLS. The script has a random part, which
// makes its sum a name that nobody can guess, and the line asks for it by that name. The token's secret is not a part of any request.
//
// # When something fails
//
//	the token has ended, or the name is unknown   status 403; an unknown name is refused without asking the leader
//	no leader answers                             status 503, because an old copy of the ledger may lack a revocation
//	the member restarts                           its lines keep working; they are in a file of the data folder
//	the member's program is replaced              status 404 for that program, because the script has the old sum
//	a download makes no progress for a minute     it is ended
//
// # Decisions
//
//   - An offer is stored on one member and not in the ledger. The member asks the API which tokens are valid, so the leader may have any
//     version, and the member needs no copy of the ledger.
//   - The member's own program is read from where it runs, so it needs no room in the file store.
//   - The scripts only fetch and check. All else is lanjobs join --install, which is the same code on every system.
package installer
