package video

import (
	"context"
	"fmt"
	"os"
	"strings"
)

// PartsDir returns the folder that Encode fills and Join reads.
func (w *Workspace) PartsDir() string { return w.file("part") }

func (w *Workspace) partFile(n int) string { return fmt.Sprintf("%s/%d.mp4", w.PartsDir(), n) }

// timesFile has the times that the frames of a part have in the original.
func (w *Workspace) timesFile(n int) string { return fmt.Sprintf("%s/%d.txt", w.PartsDir(), n) }

// Encode makes part n. It needs no ffprobe.
func (w *Workspace) Encode(ctx context.Context, p *Plan, n int) error {
	if err := os.MkdirAll(w.PartsDir(), 0o777); err != nil {
		return err
	}
	part := p.Parts[n]
	in, filter := words("-max_error_rate 1 -copyts -itsoffset %f -noaccurate_seek -seek_timestamp 1", p.Offset), p.filterOf(part)
	if part.Seek != nil {
		in = append(in, words("-ss %.3f", *part.Seek)...)
	}
	if p.Steady != "" {
		in = append(in, "-reinit_filter", "0")
	}
	crops, err := w.cropsByItself(ctx, p)
	if err != nil {
		return err
	}
	if crops {
		in = append(in, ignoreCrop...)
	}
	if crops || p.Crop != "" { // an ffmpeg that sees the edges also computes another shape for the pixels
		filter = chain(filter, shapeFilter(p.Picture.Shape))
	}
	messages, err := w.ffmpegWithProgress(ctx, part.Frames, in, w.input(),
		[]string{"-filter_complex", fmt.Sprintf("[0:%d]%s,split[_part][_times]", p.Stream, filter)},
		words("-map [_part] -fps_mode passthrough -enc_time_base %s -map_chapters -1 -map_metadata -1 -use_editlist 0", p.TimeBase),
		p.Encoding, []string{w.partFile(n), "-map", "[_times]"}, frameListOptions(p.TimeBase, w.timesFile(n)))
	if err != nil {
		return w.cannot(fmt.Sprintf("encode part %d", n), err)
	}
	if messages != "" {
		w.Say(firstLines(messages))
	}
	list, err := readFrameList(w.timesFile(n))
	if err != nil || len(list.pts) == part.Frames {
		return err
	}
	advice := "If the video is damaged, add careful=true"
	if p.Filter != "" {
		advice = "A filter must keep all frames. " + advice
	}
	return fmt.Errorf("part %d does not have its %d frames, but %d. %s", n, part.Frames, len(list.pts), advice)
}

// cropsByItself reports whether this machine's ffmpeg needs ignoreCrop for the original.
func (w *Workspace) cropsByItself(ctx context.Context, p *Plan) (bool, error) {
	if !p.MayCrop {
		return false, nil
	}
	messages, err := w.ffmpeg(ctx, words("-v info -nofind_stream_info -i"), []string{w.Original()})
	if isFailure(err) { // without an output, ffmpeg describes the input and fails
		err = nil
	}
	return strings.Contains(strings.ToLower(messages), "  frame cropping: "), err
}
