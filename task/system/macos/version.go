package macos

// Oldest is the oldest major version of macOS that Go 1.27 supports. Its linker writes that number into each program.
const Oldest = 13
