// Package measure says how long a video file is, and whether it has all its bytes. It runs no program, because the machine with a library
// may lack ffprobe, and it reads only a small part of most files.
//
//	file.go        tells the container from the first bytes, and asks the right reader
//	mp4.go         reads the index of MP4 and MOV, and looks at some of the frames that it lists
//	header.go      reads the length in the header of the other containers
//	recording.go   reads the clock of TS and MPG, which have no header
//
// A length is what the file claims. It is unknown if the file claims none, and the caller must then count the packets.
package measure
