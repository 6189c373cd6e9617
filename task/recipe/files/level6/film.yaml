# Encodes the picture of one film in parts. Sound, subtitles, chapters and metadata come from the original.
#
#   plan     rehearses the result, lists the frames, and chooses the cuts
#   encode   one shard for each part: seeks in the whole film, a little early, and keeps the frames between its cuts
#   join     puts the parts together, and compares the result with the original
#
# It needs ffmpeg 5.1 or later. plan and join also need ffprobe, sh and awk; encode runs on Windows too.
# Each script names its steps at its end. To change how the picture is encoded, edit choose_settings and rehearse_picture in plan.
name: film
description: Encode one film on all machines
params:
  input: {type: file, help: the film to encode}
  output:
    type: result
    default: "${LANJOBS_PARAM_INPUT__STEM}-small${LANJOBS_PARAM_INPUT__EXT}"
    help: "the result: .mp4, .mov, .mkv or .ts. Other kinds of films become .mkv"
  codec: {default: libx264, choices: [libx264, libx265, libsvtav1], help: "the encoder: H.264, HEVC or AV1"}
  crf: {type: number, default: 23, min: 0, max: 63, help: a lower number gives a better picture and a larger file}
  preset:
    default: medium
    choices: [ultrafast, superfast, veryfast, faster, fast, medium, slow, slower, veryslow]
    help: a slower one gives a smaller file
  part: {type: duration, default: "", help: the length of a part; by default it follows from the film and the machines}
  careful: {type: boolean, default: false, help: decode the whole film first to count its frames; for a damaged film}

# What fails with one ffmpeg may work with another, so each machine gets a try. Exit code 65 ends the job at once.
exit_codes: {other: missing}
retry: {attempts: 2, initial: 1s}
lease: {ttl: auto}

# What plan and join share. All working files are in the folder _film.
x-shared: &shared
  LC_ALL: C
  SVT_LOG: "1"
  FUNCTIONS: |
    film=_film/original
    look="-probesize 50M -analyzeduration 30M" # TV recordings show some of their streams late
    ff() { ffmpeg -nostdin -v error -y "$@"; }
    probe() { ffprobe -v error $look "$@"; }
    refuse() { printf '%s\n' "$*" >&2; exit 65; }  # no machine can do it
    not_here() { printf '%s\n' "$*" >&2; exit 1; } # another machine may

    # take_film gives the input a plain name, which every system can store and in which ffmpeg sees no pattern.
    take_film() { mkdir -p _film; mv "$LANJOBS_PARAM_INPUT" $film; }

    # inspect FILE writes FILE.facts, with lines such as streams.stream.0.width=1920. The next functions read them.
    inspect() { probe -of flat -show_format -show_streams -show_chapters "$1" >"$1.facts" 2>_film/errors; }
    fact() { sed -n "s/^$2=//p" "$1.facts" | tr -d '"'; }                                  # FILE KEY
    stream_fact() { fact "$1" "streams.stream.$2.$3"; }                                    # FILE STREAM KEY
    streams_of() { sed -n "s/^streams.stream.\([0-9]*\).codec_type=\"$2\"/\1/p" "$1.facts"; } # FILE KIND

    # packets FILE prints a line for each packet: stream, pts, pts in seconds, dts in seconds, size, flags (K: key, D: hidden).
    packets() { probe -v level+warning -of csv=p=0 -show_entries packet=stream_index,pts,pts_time,dts_time,size,flags "$1" 2>_film/damage; }

    # mend FORMAT closes the jumps in the clock of a recording, as every encode does. Nobody can seek in it otherwise.
    mend() {
      ff $look -i $film -map 0 -ignore_unknown -c copy -copyinkf -f "$@" _film/mended 2>_film/errors ||
        not_here "The ffmpeg of $LANJOBS_NODE cannot close the jumps in the film's clock: $(tail -1 _film/errors)"
      mv -f _film/mended $film
    }
    checksum_of_times() { grep "^$video," _film/packets | cut -d, -f2 | cksum; }

    # picture FILE STREAM prints the codec, size, shape and colours of a picture, in the same words for all versions of ffprobe.
    picture() {
      for key in codec_name width height sample_aspect_ratio pix_fmt color_range color_space color_transfer color_primaries; do
        stream_fact "$1" "$2" $key
      done | sed 's/yuvj/yuv/; s/^N.A$/1:1/; s/^tv$/unknown/' | xargs
    }

    # describe FILE STREAM START prints the tags and flags of a stream. For the STREAM "film", it prints the file's tags and chapters.
    # It leaves out the tags that each container writes for itself.
    describe() {
      awk -v of="$2" -v start="$3" '
        { key = tolower(substr($0, 1, index($0, "=") - 1)); value = substr($0, index($0, "=") + 1) }
        of == "film" && sub(/^chapters.chapter./, "", key) {
          time = substr(value, 2) - start
          if (key ~ /start_time$/) printf "chapter %d=%.1f\n", key + 1, (time > 0 ? time : 0)
          if (key ~ /tags.title$/) printf "chapter %d=%s\n", key + 1, value
          next
        }
        !sub(of == "film" ? "^format[.]" : "^streams.stream." of "[.]", "", key) { next }
        sub(/^disposition./, "", key) && value == 1 && key != "default" { print "flag " key "=1" }
        !sub(/^tags./, "", key) || value == "\"und\"" { next }
        key ~ /brand|^(minor_version|encoder|duration|handler_name|vendor_id|bps|number_of|_statistics|filename|mimetype)/ { next }
        key != "creation_time" || of == "film" { print "tag " key "=" value }' "$1.facts" | sort -u
    }

    # lost STREAM FILE ITS-STREAM prints the names of what a stream of the original has, and its copy in FILE lacks.
    lost() {
      describe "$2" "$3" 0 >_film/has
      describe $film "$1" "$(fact $film format.start_time)" | comm -23 - _film/has | sed 's/=.*//; s/^chapter .*/chapters/' | uniq
    }

stages:
  - name: plan
    files: ["${LANJOBS_PARAM_INPUT}"]
    placement: {programs: [ffmpeg, ffprobe, awk]}
    results: [_film/original]
    shell: sh
    env: *shared
    run: |
      eval "$FUNCTIONS" # sh has no pipefail, so what must not fail is never followed by a pipe
      name=$LANJOBS_PARAM_INPUT__NAME output=$LANJOBS_PARAM_OUTPUT codec=$LANJOBS_PARAM_CODEC
      first=_film/first.mp4 # the first frame, encoded
      trial=_film/trial     # that frame and one more stream, in the container of the result
      say() { printf '%s\n' "$*" | tee -a _film/notes >&2; }
      tell_join() { printf '%s=%s\n' "$1" "$2" >>"$LANJOBS_OUTPUT"; }
      stream() { stream_fact $film "$1" "$2"; }

      choose_container() {
        case $(printf %s "$LANJOBS_PARAM_OUTPUT__EXT" | tr A-Z a-z) in
          .mp4 | .m4v) format=mp4 ;;
          .mov) format=mov ;;
          .mkv) format=matroska ;;
          .ts) format=mpegts ;;
          .mts | .m2ts) format="mpegts -mpegts_m2ts_mode 1" ;;
          *)
            [ "${output#./}" = "$LANJOBS_PARAM_INPUT__STEM-small$LANJOBS_PARAM_INPUT__EXT" ] ||
              refuse "The result must be .mp4, .mov, .mkv or .ts, and $output is not. Add output=NAME.mkv"
            format=matroska output=$LANJOBS_PARAM_OUTPUT__STEM.mkv ;;
        esac
        if [ "$output" = "$LANJOBS_PARAM_OUTPUT" ]; then tell_join other_name no; else tell_join other_name yes; fi
      }

      # read_film sets container, video and time_base, and lists the packets. The picture is the first that is no cover art.
      read_film() {
        inspect $film || refuse "$name is no film that ffmpeg can read: $(tail -1 _film/errors | sed 's/.*: //')"
        container=$(fact $film format.format_name)
        for video in $(streams_of $film video) none; do
          [ "$(stream $video disposition.attached_pic)" != 0 ] || [ "$(stream $video width)" = 0 ] || break
        done
        case $video,$container in none,* | *,tty | *,image2 | *_pipe) refuse "$name is no film: it has no moving picture." ;; esac
        time_base=$(stream $video time_base)
        packets $film >_film/packets || refuse "$name cannot be read to its end: $(tail -1 _film/damage)"
      }

      is_recording() { [ "$container" = mpegts ] || [ "$container" = mpeg ]; }

      # clock_jumps reports whether the time of a picture or sound goes back, or forward by more than 10 s. These are ffmpeg's limits.
      clock_jumps() {
        awk -F, -v streams=" $({ streams_of $film video; streams_of $film audio; } | xargs) " '
          !index(streams, " " $1 " ") || $4 == "N/A" { next }
          ($1 in last) && ($4 < last[$1] - 0.1 || $4 > last[$1] + 10) { jumps = 1 }
          { last[$1] = $4 }
          END { exit !jumps }' _film/packets
      }

      close_jumps() {
        mended=
        is_recording && clock_jumps || return 0
        say "The times in $name jump. The jumps are closed."
        mended=mpegts streams=$(fact $film format.nb_streams)
        [ "$container" = mpegts ] || mended=vob
        if grep -Eq 'pcm_bluray|hdmv_pgs' $film.facts; then mended="mpegts -mpegts_m2ts_mode 1"; fi
        mend $mended
        read_film
        [ "$(fact $film format.nb_streams)" = "$streams" ] || say "Streams of an unknown kind are left out."
        tell_join mend "$mended"
        tell_join mended "$(checksum_of_times)"
      }

      # first_frame FILE STREAM prints the facts of a frame.
      first_frame() {
        probe -select_streams "$2" -read_intervals "%+#20" -of flat -show_frames "$1" 2>/dev/null | sed -n 's/^frames.frame.0.//p'
      }

      # hdr_settings prints the brightness data of an HDR10 film in the words of the encoder. Only a recent ffmpeg passes it on by itself.
      hdr_settings() {
        grep "^streams.stream.$video.side_data" $film.facts | cat - _film/frame | awk -F'[="/]+' -v codec=$codec '
          function number(key, unit) { return codec == "libsvtav1" ? sprintf("%.4f", is[key]) : sprintf("%.0f", is[key] * unit) }
          function point(colour) { return "(" number(colour "_x", 50000) "," number(colour "_y", 50000) ")" }
          { key = $1; sub(/.*[.]/, "", key); is[key] = ($3 + 0 > 0 ? $2 / $3 : $2) } # a line ends like red_x="34000/50000"
          END {
            display = codec == "libx265" ? "master-display" : "mastering-display"
            light = codec == "libx264" ? "cll" : codec == "libx265" ? "max-cll" : "content-light"
            if (("red_x" in is) && ("max_luminance" in is)) {
              printf ":%s=G%sB%sR%sWP%s", display, point("green"), point("blue"), point("red"), point("white_point")
              printf "L(%s,%s)", number("max_luminance", 10000), number("min_luminance", 10000)
            }
            if ("max_content" in is) printf ":%s=%d,%d", light, is["max_content"], is["max_average"]
          }'
      }

      # choose_settings sets preset, option and settings. Each part repeats its headers, because two versions of an encoder differ in them.
      choose_settings() {
        first_frame $film $video >_film/frame
        preset=$LANJOBS_PARAM_PRESET
        case $codec in
          libx264) option=-x264-params settings=repeat-headers=1 ;;
          libx265) option=-x265-params settings=repeat-headers=1:log-level=error ;;
          libsvtav1)
            option=-svtav1-params settings=keyint=250
            numbers=" ultrafast=12 superfast=11 veryfast=10 faster=9 fast=8 medium=7 slow=6 slower=5 veryslow=4"
            preset=$(echo "$numbers" | sed "s/.* $preset=//; s/ .*//") ;;
        esac
        settings=$settings$(hdr_settings)
      }

      encode_first_frame() {
        ff $look -i $film -map 0:$video -map_chapters -1 -map_metadata -1 -frames:v 1 -vf "$filter" \
          -c:v $codec -crf $LANJOBS_PARAM_CRF -preset $preset $option $settings $first 2>_film/errors
      }

      # rehearse_picture encodes one frame directly. That shows the size and the pixels that all parts must have; it sets filter and pixels.
      rehearse_picture() {
        filter=null # a filter of your own goes here. It must keep the number and the times of the frames
        if ! encode_first_frame; then
          filter="$filter,crop=trunc(iw/2)*2:trunc(ih/2)*2:0:0"
          encode_first_frame || not_here "The ffmpeg of $LANJOBS_NODE cannot encode $name with $codec: $(head -3 _film/errors)"
          say "$codec needs an even width and height, so the picture loses a line of pixels at its edge."
        fi
        inspect $first && [ -n "$(streams_of $first video)" ] || refuse "$name is no film: it has no frame that ffmpeg can decode."
        picture $first 0 >_film/picture
        read -r _ width height _ pixels range _ <_film/picture
        filter="$filter,scale=$width:$height:out_range=$range,format=$pixels"

        [ $pixels = "$(stream $video pix_fmt | sed s/yuvj/yuv/)" ] || say "$codec changes the pixels from $(stream $video pix_fmt) to $pixels."
        case $pixels in *le) pixels=+$pixels ;; esac # without the +, an encoder that lacks ten bits would take eight
        first_frame $first 0 >_film/encoded
        for data in "Dolby Vision" "HDR10+" "Closed Captions" "Spherical"; do
          if grep -q "side_data_type=.*$data" _film/frame $film.facts && ! grep -q "$data" _film/encoded; then
            say "$codec does not keep this data of the picture: $data."
          fi
        done
        fields=
        if grep -q interlaced_frame=1 _film/frame; then
          if grep -q top_field_first=1 _film/frame; then fields=tb; else fields=bt; fi
          grep -q interlaced_frame=1 _film/encoded || say "$name is interlaced. Its frames stay as they are, but players may not deinterlace them."
        fi
      }

      # flags STREAM prints its dispositions, such as default+forced, or 0.
      flags() { sed -n "s/^streams.stream.$1.disposition.\(.*\)=1/\1/p" $film.facts | xargs | tr ' ' + | grep . || echo 0; }

      # announce WHAT STREAM ITS-STREAM says what the trial has lost of a stream. join accepts these losses, and no others.
      announce() {
        lost "$2" $trial "$3" >_film/lost
        sed "s/^/$2 /" _film/lost >>_film/announced
        [ ! -s _film/lost ] || say "$output does not keep this of $1: $(paste -sd, _film/lost | sed 's/,/, /g')."
      }

      try_picture() {
        ff $look -i $film -i $first -map 1:0 -c copy $options -map_metadata:s:0 0:s:$video -disposition:0 "$(flags $video)" \
          -f $format $trial 2>/dev/null && inspect $trial && [ -n "$(streams_of $trial video)" ]
      }

      # rehearse_container tries the picture, the tags and the chapters in the container of the result. It begins the options for join.
      rehearse_container() {
        options="-map_metadata 0"
        try_picture || not_here "The ffmpeg of $LANJOBS_NODE cannot put $codec into $output. Add output=NAME.mkv"
        # Phones save the place and the camera in tags of their own. With such tags, MP4 has no room for cover art.
        case $format in mp4 | mov)
          if lost film $trial film | grep -q ^tag && ! grep -q attached_pic=1 $film.facts; then
            options="$options -movflags use_metadata_tags"
            try_picture
          fi
        esac
        tell_join picture "$(picture $trial 0)"
        announce "the film" film film
        announce "the picture" $video 0
      }

      # codec_of FILE STREAM prints the name of a codec, or its tag if ffmpeg does not know it.
      codec_of() { stream_fact $1 $2 codec_name | sed "s/^unknown$/$(stream_fact $1 $2 codec_tag_string | tr -cd a-z0-9)/"; }

      # try_stream STREAM CODEC reports whether the result can hold a stream. It writes the first second of it, wherever that is.
      try_stream() {
        end=$(awk -F, -v stream=$1 -v start="$(fact $film format.start_time)" '
          $1 == stream && $3 - start > 0 { begins = $3 - start; exit }
          END { print int(begins) + 2 }' _film/packets)
        ff $look -i $film -i $first -map 1:0 -map 0:$1 -map_chapters -1 -c copy -c:1 $2 -t $end -f $format $trial 2>/dev/null || return 1
        inspect $trial && [ "$(stream_fact $trial 1 codec_type)" = "$kind" ] || return 1
        [ $2 != copy ] || [ "$(codec_of $trial 1 | sed s/mp3/mp2/)" = "$(codec_of $film $1 | sed s/mp3/mp2/)" ] # TS has one number for both
      }

      # keep STREAM WAY OPTIONS… makes a stream the next one of the result, whose number is $place.
      keep() {
        kept="$kept $1:$kind:$2" from=$1
        shift 2
        options="$options $* -map_metadata:s:$place 0:s:$from"
        place=$((place + 1))
      }

      keep_picture() {
        more="-metadata:s:$place encoder=$codec -disposition:$place $(flags $video)"
        [ -z "$fields" ] || more="$more -field_order:$place $fields"
        [ "$format" != matroska ] || more="$more -r:$place $(stream_fact $first 0 r_frame_rate) -time_base:$place 1/1000"
        keep $video picture -map 1:0 $more
      }

      # In MKV, cover art is an attached file.
      keep_cover() {
        type=$(stream $1 codec_name | sed s/mjpeg/jpeg/)
        file=$(stream $1 tags.filename | tr -c 'A-Za-z0-9.\n-' _ | grep . || echo cover.$type)
        keep $1 cover -attach _film/cover-$1 -metadata:s:$place mimetype=image/$type -metadata:s:$place filename=$file
      }

      # keep_other STREAM CODEC… keeps a stream with the first codec that works.
      keep_other() {
        other=$1 what="stream $1 ($kind, $(codec_of $film $1))"
        shift
        for way; do
          try_stream $other $way || continue
          [ $way = copy ] || say "$output cannot hold $what. It is converted to $way."
          [ $kind != video ] || [ "$(stream $other disposition.attached_pic)" = 1 ] || say "Only the first picture is encoded; $what is copied."
          announce "$what" $other 1
          keep $other $way -map 0:$other -c:$place $way -disposition:$place $(flags $other)
          return
        done
        case $format,$kind in
          matroska,*) ;; # no container holds more
          *,audio | *,subtitle) ! grep -q "^$other," _film/packets || refuse "$output cannot hold $what. Add output=NAME.mkv" ;;
        esac
        say "$output cannot hold $what. It is left out."
      }

      choose_streams() {
        kept= covers= place=0
        for i in $(sed -n 's/^streams.stream.[0-9]*.index=//p' $film.facts); do
          kind=$(stream $i codec_type)
          case $kind in
            video)
              if [ $i = $video ]; then keep_picture
              elif [ "$format,$(stream $i disposition.attached_pic)" = matroska,1 ]; then covers="$covers $i"
              else keep_other $i copy
              fi ;;
            audio) keep_other $i copy aac ;;
            subtitle) keep_other $i copy mov_text srt ;;
            *) # ffmpeg writes the tracks of the timecode and of the chapters anew
              case $(stream $i codec_tag_string) in tmcd | text) ;; *) keep_other $i copy ;; esac ;;
          esac
        done
        kind=video
        for i in $covers; do keep_cover $i; done
        tell_join options "$options -f $format"
        tell_join kept "$kept"
      }

      # choose_offset sets what ffmpeg adds to all times while it reads the frames.
      choose_offset() {
        offset=0
        if is_recording; then
          offset=0.000001 # if the offset moves the start to exactly 0, ffmpeg 5 replaces it with one of its own
        elif grep "^$video," _film/packets | head -1 | grep -q "^$video,N/A"; then
          offset=$(fact $film format.start_time | sed -n 's/^-//p' | grep . || echo 0) # ffmpeg counts frames without a time from 0
        fi
        tell_join offset $offset
      }

      # decode INPUT-OPTIONS OUTPUT-OPTIONS prints the pts of each frame. setts keeps ffmpeg from correcting those that go back.
      decode() {
        ff -copyts -itsoffset $offset -skip_loop_filter all $look $1 -i $film -map 0:$video $2 -max_error_rate 1 \
          -fps_mode passthrough -enc_time_base $time_base -c:v wrapped_avframe -bsf:v setts=pts=PTS:dts=N-1e12 -f framecrc _film/decoded \
          2>_film/errors || not_here "The ffmpeg of $LANJOBS_NODE cannot decode $name: $(tail -3 _film/errors)"
        awk -F', *' '!/^#/ { print $3 }' _film/decoded
      }

      # A recording begins and ends anywhere. It is whole if it has no damaged packet and no gap, and its two ends can be decoded.
      recording_is_whole() {
        [ -z "$mended" ] && ! grep -q "Packet corrupt (stream = $video," _film/damage && ! grep -q "^$video,N/A" _film/packets || return 1
        grep -q "^$video,$(head -1 _film/head),.*,K" _film/packets || return 1
        awk 'NR == 2 { step = $1 - last }
          NR > 2 && ($1 - last > step * 1.1 || $1 - last < step * 0.9) && !gap { gap = NR }
          { last = $1 }
          END { exit gap && gap < NR - 8 }' _film/times || return 1
        decode "-noaccurate_seek -sseof -12" "" >_film/tail
        [ "$(tail -12 _film/tail)" = "$(tail -12 _film/times)" ]
      }

      # packets_are_frames writes the times of the packets, and reports whether these can be trusted to be the times of the frames.
      # That is so in a healthy MP4, MKV or TS file, apart from some packets before the first frame.
      packets_are_frames() {
        case $container in mov,* | matroska,* | mpegts) ;; *) return 1 ;; esac
        decode "" "-frames:v 24" >_film/head
        awk -F, -v video=$video -v first="$(head -1 _film/head)" '$1 == video && $6 !~ /D/ && $2 >= first + 0 { print $2 }' _film/packets |
          sort -n >_film/times
        head -24 _film/times | cmp -s - _film/head || return 1
        [ -z "$(uniq -d _film/times)" ] && ! grep -q N/A _film/times || return 1
        if is_recording; then recording_is_whole; return; fi
        ! grep -Eqi '\[error\]|corrupt' _film/damage && [ ! -s _film/errors ] || return 1
        # An editor may have left hidden frames between those that are shown.
        awk -F, -v video=$video -v first="$(head -1 _film/times)" -v last="$(tail -1 _film/times)" '
          $1 == video && $6 ~ /D/ && $2 > first + 0 && $2 < last + 0 { exit 1 }' _film/packets
      }

      list_frames() {
        [ $LANJOBS_PARAM_CAREFUL = true ] || ! packets_are_frames || return 0
        echo "Decoding $name once, to count its frames." >&2
        decode "" "" >_film/times
        sort -nc _film/times 2>/dev/null || say "The times of some frames in $name go back, so the picture may stutter there."
      }

      # keys_early prints how many key frames earlier than needed a part begins to decode: 4 if they bring the picture only bit by bit.
      keys_early() {
        probe -select_streams $video -skip_frame nointra -read_intervals "%+#600" -show_entries packet=flags:frame=pict_type -of csv $film \
          2>/dev/null | awk '/^packet,K/ { keys++ } /^frame/ { whole++ } END { print (whole < keys ? 4 : 1) }'
      }

      # count_machines prints how many machines are ready, and how many parts they encode at once. Without an answer it guesses.
      count_machines() {
        lanjobs node ls -o json --timeout 5s 2>/dev/null | awk -F'[":, ]+' '
          $2 == "state" { ready = $3 == "ready" }
          $2 == "slots" && ready && $3 > 0 { machines++; slots += ($3 < 3 ? $3 : 3) }
          END { print (machines ? machines " " slots : "4 8") }'
      }

      # choose_cuts writes a row for each part, with the columns of the stage encode.
      choose_cuts() {
        count_machines >_film/machines
        read -r machines slots <_film/machines
        awk -F, -v machines=$machines -v slots=$slots -v seconds="$LANJOBS_PARAM_PART__SECONDS" -v video=$video -v time_base=$time_base \
            -v offset=$offset -v early="$(keys_early)" -v recording="$(! is_recording || echo 1)" \
            -v reordered="$(grep -c 'has_b_frames=[1-9]' $film.facts)" -v filter="$filter" -v encoder="$pixels,$preset,$option,\"$settings\"" '
          function up(x) { return x == int(x) ? x : int(x) + 1 }
          function max(a, b) { return a > b ? a : b }
          function min(a, b) { return a < b ? a : b }

          # An encoder begins anew after 250 frames anyway, so a part of whole units of that size costs little space.
          # Each part takes a share of the units that are left. So the parts shrink, and all machines finish together.
          function end_by_units(most, share) {
            most = max(12, units / max(keys, 1)) # with few key frames, each part must decode much before its own
            share = min((units - taken) / (2 * slots), most)
            taken += max(int(share), up(units / limit))
            return int(frames * taken / units)
          }

          function end_by_seconds(from, goal, to) {
            goal = latest[0] + (int((latest[from] - latest[0] + 0.5) * tick / seconds) + 1) * seconds / tick - 0.5
            for (to = from; to < frames && latest[to] < goal; to++);
            if (to < from + least && to < frames) longer = 1
            return to
          }

          # The option and its value with which ffmpeg seeks for a frame. In a recording, it lands on any packet, and 0.13 s early if
          # frames are reordered. Elsewhere it lands on the key frame before the time. Near the start, the option changes nothing.
          function seek(frame, k) {
            while (key < keys && shown[key + 1] + offset <= (soonest[frame] + 0.5) * tick) key++
            k = key - early
            if (early == 1 && k > 0 && shown[key] - shown[k] > 4) k = key # an encoder with such long groups marks only true key frames
            if (k <= 1) return "-itsoffset," offset
            if (recording) return sprintf("-ss,%.3f", decoded[k] + (k == key ? -0.002 : reordered ? 0.132 : 0.002))
            return sprintf("-ss,%.3f", k < keys ? min(shown[k] + 0.15, decoded[k + 1] - 0.002) : shown[k] + 0.15)
          }

          function cut_before(frame) { return sprintf("%.0f", soonest[frame] - int((soonest[frame] - latest[frame - 1]) / 2)) }

          # latest is the highest pts up to a frame, and soonest the lowest from it on. They differ only where times go back.
          FILENAME ~ /times/ { i = frames++; soonest[i] = $1; latest[i] = i ? max($1, latest[i - 1]) : $1; next }
          $1 == video && $6 ~ /K/ && $6 !~ /D/ && ($3 != "N/A" || $4 != "N/A") {
            keys++
            shown[keys] = $3 == "N/A" ? $4 : $3
            decoded[keys] = $4 == "N/A" ? $3 : $4
          }
          END {
            for (i = frames - 2; i >= 0; i--) soonest[i] = min(soonest[i], soonest[i + 1])
            split(time_base, fraction, "/")
            tick = fraction[1] / fraction[2]
            units = up(frames / 250)
            if (units > machines) units = up(units / machines) * machines
            limit = int(54000 / (length(filter encoder) + 120)) # so many rows fit into an output
            least = up(frames / limit)

            for (from = 0; from < frames; from = to) {
              to = max(seconds > 0 ? end_by_seconds(from) : end_by_units(), from + least)
              while (to < frames && soonest[to] <= latest[to - 1]) to++
              to = min(to, frames)
              trim = (from > 0 ? "start_pts=" cut_before(from) : "start_frame=0") (to < frames ? ":end_pts=" cut_before(to) : "")
              printf "part %d,%s,%s,\"trim=%s,%s\",%s,", parts++, offset, seek(from), trim, filter, encoder
              printf "%d,%s,%d,frames %d-%d\n", video, time_base, to - from, from + 1, to
            }
            if (longer) print "This film can have " limit " parts at most, so some are longer than you have asked for." >"/dev/stderr"
          }' _film/times _film/packets >_film/parts
      }

      choose_container
      [ $codec = libsvtav1 ] || awk -v crf=$LANJOBS_PARAM_CRF 'BEGIN { exit (crf + 0 > 51) }' ||
        refuse "$codec takes a crf of at most 51, not $LANJOBS_PARAM_CRF. Add crf=51" # libx264 would take 51 without a word
      ffmpeg -v error -encoders | grep -q " $codec " ||
        not_here "The ffmpeg of $LANJOBS_NODE lacks $codec. Install another ffmpeg there, or choose another codec="
      take_film
      trap '[ $? = 0 ] || rm -f $film' EXIT # or lanjobs would keep it as a file of a failed task
      touch _film/notes _film/announced
      read_film
      close_jumps
      choose_settings
      rehearse_picture
      rehearse_container
      choose_streams
      choose_offset
      list_frames
      choose_cuts
      frames=$(grep -c . _film/times)
      echo "Frames: $frames. Parts: $(grep -c . _film/parts)."
      tell_join frames $frames
      for list in parts notes announced; do lanjobs task output -- $list "$(cat _film/$list)"; done
      chmod 444 $film # lanjobs then links a large film into each task, and does not copy it

  - name: encode
    files: {from: plan}
    shards:
      from: plan.parts
      columns: [part, offset, seek, to, filter, pixels, preset, option, settings, stream, time_base, frames, span]
    placement: {programs: [ffmpeg]}
    results: ["_film/part/*"]
    per_machine: 3 # each encoder has threads for all processors, and one for each slot could use up the memory
    success: {fail_fast: true}
    env: {SVT_LOG: "1"}
    command: [
      ffmpeg, -nostdin, -v, error, -max_error_rate, "1", -copyts, -probesize, 50M, -analyzeduration, 30M,
      -itsoffset, "${LANJOBS_ITEM_OFFSET}", -noaccurate_seek, -seek_timestamp, "1", "${LANJOBS_ITEM_SEEK}", "${LANJOBS_ITEM_TO}",
      -i, _film/original,
      -filter_complex, "[0:${LANJOBS_ITEM_STREAM}]${LANJOBS_ITEM_FILTER},split=3[part][times][all];[all]tpad=stop=1[count]",

      # The part.
      -map, "[part]", -fps_mode, passthrough, -enc_time_base, "${LANJOBS_ITEM_TIME_BASE}", -pix_fmt, "${LANJOBS_ITEM_PIXELS}",
      -c:v, "${LANJOBS_PARAM_CODEC}", -crf, "${LANJOBS_PARAM_CRF}", -preset, "${LANJOBS_ITEM_PRESET}",
      "${LANJOBS_ITEM_OPTION}", "${LANJOBS_ITEM_SETTINGS}",
      -map_chapters, "-1", -map_metadata, "-1", -use_editlist, "0", "_film/part/${LANJOBS_SHARD}.mp4",

      # The times that its frames have in the original.
      -map, "[times]", -fps_mode, passthrough, -enc_time_base, "${LANJOBS_ITEM_TIME_BASE}", -c:v, wrapped_avframe,
      -bsf:v, "setts=pts=PTS:dts=N-1e12", -f, framecrc, "_film/part/${LANJOBS_SHARD}.txt",

      # Without a shell, ffmpeg itself must count. tpad has added a last frame, and the bitstream filters let it through only if its
      # number is wrong. It then cannot be written, and its file name, in a folder that does not exist, is the error message.
      -map, "[count]", -fps_mode, passthrough, -enc_time_base, "${LANJOBS_ITEM_TIME_BASE}", -c:v, wrapped_avframe,
      -bsf:v, "setts=ts=not(NEXT_PTS-NOPTS)*abs(N-${LANJOBS_ITEM_FRAMES}),noise=drop=not(pts)", -f, image2, -update, "1",
      "${LANJOBS_ITEM_PART} does not have its ${LANJOBS_ITEM_FRAMES} frames / if the film is damaged, add careful=true"]

  - name: join
    files: ["${LANJOBS_PARAM_INPUT}", {from: encode}]
    placement: {programs: [ffmpeg, ffprobe, awk]}
    optional_results: ["${LANJOBS_PARAM_OUTPUT}", "${LANJOBS_PARAM_OUTPUT__STEM}.mkv"] # the script writes one of them
    shell: sh
    env: *shared
    run: |
      eval "$FUNCTIONS" # sh has no pipefail, so what must not fail is never followed by a pipe
      result=_film/result
      planned() { lanjobs task input "plan.$1"; }
      differs() { not_here "The result differs from $LANJOBS_PARAM_INPUT__NAME: $*"; }

      # read_plan sets video and place, the numbers of the picture in the original and in the result. Each of $kept is STREAM:KIND:WAY.
      read_plan() {
        kept=$(planned kept) n=0
        for entry in $kept; do
          case $entry in
            *:picture) video=${entry%%:*} place=$n ;;
            *:cover) ff -v fatal -i $film -map 0:${entry%%:*} -c copy -f image2 _film/cover-${entry%%:*} ;;
          esac
          n=$((n + 1))
        done
      }

      read_film() {
        mended=$(lanjobs task inputs plan | awk -F'\t' '$2 == "mend" { print $3 }')
        [ -z "$mended" ] || mend $mended
        inspect $film
        packets $film >_film/packets
        [ -z "$mended" ] || [ "$(checksum_of_times)" = "$(planned mended)" ] ||
          not_here "The ffmpeg of $LANJOBS_NODE closes the jumps in another way than the one that has planned the parts."
      }

      # place_parts reads the times that each part has listed. It writes the list for ffmpeg's concat, the time that each frame must have
      # in the result, and the spans in which times go back. It sets shift, which moves the original to 0, the times of the first and
      # of the last frame, and how long that lasts.
      place_parts() {
        touch _film/overlaps
        awk -F'[,/:] *' -v parts="$(planned parts | grep -c .)" -v start="$(fact $film format.start_time)" -v offset="$(planned offset)" '
          BEGIN {
            for (part = 0; part < parts; part++) {
              file = "_film/part/" part ".txt"
              while ((getline <file) > 0) { # "#tb 0: 1/25", then for each frame: stream, dts, pts, duration
                if (/^#tb/) tick = $2 / $3
                if (/^#/) continue
                time = sprintf("%.6f", $3 * tick - offset - start) + 0
                lasts = $4 * tick
                printf "%.6f\n", time >"_film/times"
                if (!(part in begins)) begins[part] = time
                if (frames++ && time < last) printf "%.6f,%.6f\n", time, last >"_film/overlaps"
                else last = time
              }
              close(file)
              if (part > 0) printf "duration %.6f\n", begins[part] - begins[part - 1] >"_film/list"
              printf "file part/%d.mp4\n", part >"_film/list"
            }
            # If the shift moves the start to exactly 0, ffmpeg 5 replaces it with one of its own, and late sound begins too early.
            printf "%.6f %.6f %.6f %.6f\n", 0.000001 - start, begins[0], last, lasts
          }' >_film/span
        read -r shift first last lasts <_film/span
      }

      # MP4 stores durations in the order of decoding. So after a pause, a frame of a part could last beyond the end of the film.
      join_parts() {
        duration="if(gt(PTS*TB\,$last-0.0005)\,$lasts/TB\,min(DURATION\,$last/TB-PTS))"
        ff -copyts -itsoffset $shift $look -i $film -itsoffset $first -f concat -i _film/list \
          -c copy -bsf:$place "setts=pts=PTS:dts=DTS:duration=$duration" $(planned options) $result 2>_film/errors ||
          not_here "The ffmpeg of $LANJOBS_NODE cannot join the parts: $(tail -3 _film/errors)"
        inspect $result
      }

      # compare_facts compares the picture, the streams, the tags and the chapters. Each of $pairs is STREAM:ITS-COPY:KIND:WAY.
      compare_facts() {
        [ "$(picture $result $place)" = "$(planned picture)" ] || differs "its picture is $(picture $result $place), not $(planned picture)."
        lost film $result film | sed 's/^/film /' >_film/lost
        pairs=
        for entry in $kept; do
          i=${entry%%:*} kind=$(echo $entry | cut -d: -f2)
          before=$(echo "$pairs" | tr ' ' '\n' | grep -c ":$kind:" || true) # count by kinds: MP4 puts cover art behind all other streams
          copy=$(streams_of $result $kind | sed -n "$((before + 1))p")
          [ -n "$copy" ] || differs "it lacks stream $i."
          lost $i $result $copy | sed "s/^/$i /" >>_film/lost
          pairs="$pairs $i:$copy:${entry#*:}"
        done
        { planned announced; echo nothing; } >_film/announced
        ! grep -vxFf _film/announced _film/lost >_film/missing || differs "it lacks $(paste -sd, _film/missing)."
      }

      # compare_times compares the time of each frame, the end of each sound, and the number of packets of sound and subtitles.
      compare_times() {
        packets $result >_film/copies
        awk -F, -v video=$place '$1 == video && $6 !~ /D/ { print $3 }' _film/copies | sort -n >_film/shown
        sort -n _film/times | paste -d, - _film/shown >_film/frames
        fault=$(awk -F, -v planned="$(planned frames)" -v pairs="$pairs" -v shift=$shift '
          function far(a, b, limit) { return a - b > limit || b - a > limit }
          function fail(text) { print text; failed = 1; exit }
          function overlaps(time, i) { # where the times of the original go back, every encode moves frames
            for (i in until) if (time >= since[i] && time <= until[i]) return 1
            return 0
          }
          function compare(old, new, kind, copied) {
            if (kind == "audio" && far(end[0, old], end[1, new], copied ? 0.05 : 0.3))
              fail("stream " old " ends at " (end[1, new] + 0) " s, not at " (end[0, old] + 0) " s.")
            if (copied ? far(count[0, old], count[1, new], 2) : count[0, old] > 2 && !count[1, new])
              fail("stream " old " has " (count[1, new] + 0) " packets, not " (count[0, old] + 0) ".")
          }

          FILENAME ~ /overlaps/ { since[FNR] = $1; until[FNR] = $2; next }
          FILENAME ~ /frames/ {           # the time that a frame must have, and the time that it has
            if (!frames++) late = $2 - $1 # some containers move all streams
            if ($1 == "" || $2 == "") fail("it has " ($1 == "" ? "more" : "fewer") " frames.")
            if (far($2 - late, $1, 0.0021) && !overlaps($1)) fail("frame " frames " is at " ($2 - late) " s, not at " $1 " s.")
            next
          }
          $5 > 2 && $3 != "N/A" {         # a packet of the original or of the result; an empty one only ends a subtitle
            isCopy = FILENAME ~ /copies/
            time = isCopy ? $3 - late : $3 + shift
            if (time > 0.05) { count[isCopy, $1]++; end[isCopy, $1] = time }
          }
          END {
            if (failed) exit
            if (frames != planned) fail("it has " frames " frames, not " planned ".")
            for (n = split(pairs, list, " "); n > 0; n--) {
              split(list[n], pair, ":")
              if (pair[3] == "audio" || pair[3] == "subtitle") compare(pair[1], pair[2], pair[3], pair[4] == "copy")
            }
          }' _film/overlaps _film/frames _film/packets _film/copies)
        [ -z "$fault" ] || differs "$fault"
      }

      take_film
      read_plan
      read_film
      place_parts
      join_parts
      compare_facts
      compare_times
      planned notes | grep . >&2 || true
      output=./$LANJOBS_PARAM_OUTPUT
      [ "$(planned other_name)" = no ] || output=./$LANJOBS_PARAM_OUTPUT__STEM.mkv
      mkdir -p "$(dirname "$output")"
      mv $result "$output"
