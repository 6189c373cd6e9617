# One film, encoded in parts on all machines. They need no shared folder: the parts travel from stage to stage.
#   lanjobs run transcode.yaml        writes film-x264.mkv into the current folder
# For a film of your own, put film.mkv beside this file, remove the stage "sample", and write files: [film.mkv] in the stage "split".
name: transcode
env: {LENGTH: "12", PART: "3"}           # seconds
placement: {programs: [ffmpeg]}
timeout: 1h
stages:
  - name: sample
    results: [film.mkv]
    run: ffmpeg -nostdin -v error -f lavfi -i "testsrc2=size=320x180:rate=25:duration=$LENGTH" -c:v mpeg4 -q:v 4 -g 25 film.mkv
  - name: split
    files: {from: sample}
    results: ["part-*.mkv"]
    run: ffmpeg -nostdin -v error -i film.mkv -map 0 -c copy -f segment -segment_time "$PART" -reset_timestamps 1 part-%04d.mkv
  - name: encode
    shards: {from: split}                # one shard for each part
    results: ["new-*.mkv"]
    run: |
      ffmpeg -nostdin -v error -i "$LANJOBS_ITEM" -map 0 -c copy -c:v libx264 "new-$LANJOBS_ITEM"
  - name: merge
    files: {from: encode}
    results: [film-x264.mkv]
    run: |
      printf "file '%s'\n" new-*.mkv > list
      ffmpeg -nostdin -v error -f concat -safe 0 -i list -map 0 -c copy film-x264.mkv
