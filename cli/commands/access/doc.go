// Package access implements the commands that give machines and people access to a cluster: token, client, approve, login and logout.
//
// It shows and reads pairing codes and tokens. Package client stores the logins. If logout cannot reach the cluster, it still deletes the local
// key, and prints the command with which an admin revokes the access.
package access
