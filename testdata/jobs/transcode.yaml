# One film, encoded in parts on all machines. They need no shared folder: the parts travel from stage to stage.
#   lanjobs run transcode.yaml        writes film-x264.mkv into the current folder
# For a film of your own, put film.mkv beside this file, remove the stage "sample", and write files: [film.mkv] in the stage "split".
# Only the picture is cut. Sound, subtitles and chapters come from the original. Some films lose frames at the cuts; then the job fails.
name: transcode
env: {LENGTH: "12", PART: "3"}           # seconds
placement: {programs: [ffmpeg, ffprobe]}
timeout: 1h
stages:
  - name: sample
    results: [film.mkv]
    run: |
      ffmpeg -nostdin -v error -f lavfi -i "testsrc2=size=320x180:rate=25:duration=$LENGTH" -f lavfi -i "sine=duration=$LENGTH" \
        -c:v mpeg4 -q:v 4 -g 25 -c:a aac film.mkv
  - name: split
    files: {from: sample}
    results: ["part-*.mkv", whole.mkv]
    run: |
      ffmpeg -nostdin -v error -i film.mkv -map 0:V:0 -map_chapters -1 -c copy -f segment -segment_time "$PART" -reset_timestamps 1 part-%06d.mkv
      cp film.mkv whole.mkv
  - name: encode
    shards: {from: split}                # one shard for each part, and one that passes the original on
    results: ["new-*.mkv"]
    run: |
      case $LANJOBS_ITEM in
        whole.mkv) cp whole.mkv new-whole.mkv ;;
        *) ffmpeg -nostdin -v error -i "$LANJOBS_ITEM" -c:v libx264 "new-$LANJOBS_ITEM" ;;
      esac
  - name: merge
    files: {from: encode}
    results: [film-x264.mkv]
    retry: {attempts: 1}
    run: |
      # Prints the number of frames, the second at which the picture begins, its length, and the length of the whole film.
      measure() {
        ffprobe -v error -select_streams V:0 -show_entries packet=pts_time:format=start_time,duration -of default=nw=1 "$1" | awk -F= '
          $1 == "pts_time" { if (!n++ || $2 < first) first = $2; if ($2 > last) last = $2 }
          $1 == "start_time" { start = $2 }
          $1 == "duration" { print n, first - start, last - first, $2 }'
      }
      set -- $(measure new-whole.mkv)
      printf "file '%s'\n" new-part-*.mkv > list
      ffmpeg -nostdin -v error -i new-whole.mkv -itsoffset "$2" -f concat -i list -map 1:v -map 0 -map -0:V -c copy joined.mkv
      echo "$* $(measure joined.mkv)" | awk '
        function near(a, b) { return a - b < 0.1 && b - a < 0.1 }
        $1 != $5 || !near($2, $6) || !near($3, $7) || !near($4, $8) {
          print "the original has " $1 " frames in " $3 " s and lasts " $4 " s; the result has " $5 " frames in " $7 " s and lasts " $8 " s"
          exit 1
        }' >&2
      mv joined.mkv film-x264.mkv
