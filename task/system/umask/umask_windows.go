package umask

import "io/fs"

// own is 0, because a new file on Windows gets the rights of its folder.
const own fs.FileMode = 0
