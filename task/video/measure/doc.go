// Package measure says how long a video file is, and whether it has all its bytes. It runs no program, because the machine with a library
// may lack ffprobe, and it reads only a small part of most files.
//
//	file.go        recognises the container by its first bytes, and asks the right reader
//	mp4.go         reads the index of MP4 and MOV, and looks at some of the frames that it lists
//	header.go      reads the length in the header of the other containers
//	recording.go   reads the clock of TS and MPG, which have no header
//	audio.go       finds out whether a file other than MP4 has audio
//
// A length is what the file claims. It is unknown if the file claims none, and the caller must then count the packets.
//
// What is read:
//
//	MP4, MOV              the index. Flaw adds the first bytes of each frame; above 8 MiB, of about 128 frames and the last one of each stream
//	MKV, AVI, FLV, WMV    the header. Flaw adds the headers of all blocks
//	TS, M2TS, MPG, VOB    the clock, in eight places
package measure
