// Package framing finds the bytes of a video file that are not what its container expects. It runs no program, decodes nothing, and knows
// nothing of time.
//
// A container is a chain of units, such as packets, chunks or boxes, and the header of each unit says where the next one begins. Scan
// follows that chain. ffmpeg skips a broken stretch, often without a message, and what is left looks like a recording with a pause. Only
// the bytes tell the two apart. Zeros inside a unit, such as padding, silence or black frames, do not break the chain.
//
// MP4 and MOV have no headers between their frames. BeginsLike tests such a frame by its own first bytes.
//
// A finding is evidence, and no verdict: a break may be harmless. The caller decides by the frames that are missing there.
package framing
