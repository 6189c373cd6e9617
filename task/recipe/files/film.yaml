# Encodes the picture of one film in parts. Sound, subtitles, chapters and metadata come from the original.
#
#   plan     lists the frames, rehearses the result, and chooses the cuts
#   encode   one shard for each part: seeks in the whole film, a little early, and keeps the frames between its cuts
#   join     puts the parts together, and compares the result with the original
#
# It needs ffmpeg 5.1 or later. plan and join also need ffprobe, sh and awk; encode runs on Windows too.
name: film
description: Encode one film on all machines
params:
  input: {type: file, help: the film to encode}
  output:
    type: result
    default: "${LANJOBS_PARAM_INPUT__STEM}-small${LANJOBS_PARAM_INPUT__EXT}"
    help: "the result: .mp4, .mov, .mkv or .ts"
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

x-scripts: &scripts
  LC_ALL: C
  SVT_LOG: "1"
  FUNCTIONS: |
    film=_film/original
    look="-probesize 50M -analyzeduration 30M" # TV recordings show some of their streams late
    ff() { ffmpeg -nostdin -v error -y "$@"; }
    probe() { ffprobe -v error $look "$@"; }
    refuse() { printf '%s\n' "$*" >&2; exit 65; }
    not_here() { printf '%s\n' "$*" >&2; exit 1; }

    # take_film gives the input a plain name, because ffmpeg reads a meaning into names with % or a colon.
    take_film() { mkdir -p _film; mv "$LANJOBS_PARAM_INPUT" $film; }

    # inspect FILE writes FILE.facts. fact FILE KEY prints one of them.
    inspect() { probe -of flat -show_format -show_streams -show_chapters "$1" >"$1.facts" 2>_film/errors; }
    fact() { sed -n "s/^$2=//p" "$1.facts" | tr -d '"'; }

    # packets FILE prints a line for each packet: stream, pts, pts in seconds, dts in seconds, size, flags.
    packets() { probe -of csv=p=0 -show_entries packet=stream_index,pts,pts_time,dts_time,size,flags "$1"; }

    # mend FORMAT closes the jumps in the times of a recording, as every encode does. Nobody can seek in it otherwise.
    mend() {
      ff $look -i $film -map 0 -ignore_unknown -c copy -copyinkf -f "$@" _film/mended
      mv -f _film/mended $film
    }

    # describe FILE STREAM prints what people would miss of a stream, or of the STREAM "film": tags, flags and chapters.
    describe() {
      awk -v of="$2" -v start="$3" '
        { key = tolower(substr($0, 1, index($0, "=") - 1)); value = substr($0, index($0, "=") + 1) }
        of == "film" && sub(/^chapters.chapter./, "", key) {
          if (key ~ /start_time$/) printf "chapter %d=%.1f\n", key + 1, (substr(value, 2) + 0 > start + 0 ? substr(value, 2) - start : 0)
          if (key ~ /tags.title$/) print "chapter " (key + 1) "=" value
          next
        }
        !sub(of == "film" ? "^format[.]" : "^streams.stream." of "[.]", "", key) { next }
        sub(/^disposition./, "", key) && value == 1 && key != "default" { print "flag " key "=1" }
        !sub(/^tags./, "", key) || value == "\"und\"" { next }
        key ~ /brand|^minor_version|^encoder|^duration|^handler_name|^vendor_id|^bps|^number_of|^_statistics|^filename|^mimetype/ { next }
        key != "creation_time" || of == "film" { print "tag " key "=" value }' "$1.facts" | sort -u
    }

    # lost STREAM FILE STREAM prints the names of what the original has in a stream, and FILE lacks in its own.
    lost() {
      describe "$2" "$3" 0 >_film/has
      describe $film "$1" "$(fact $film format.start_time)" | comm -23 - _film/has | sed 's/=.*//; s/^chapter .*/chapters/' | uniq
    }

    # picture FILE STREAM prints the size, shape and colours of a picture.
    picture() {
      for key in codec_name width height sample_aspect_ratio pix_fmt color_range color_space color_transfer color_primaries; do
        fact "$1" "streams.stream.$2.$key"
      done | sed 's/yuvj/yuv/; s/^N.A$/1:1/; s/^tv$/unknown/' | xargs
    }

stages:
  - name: plan
    files: ["${LANJOBS_PARAM_INPUT}"]
    placement: {programs: [ffmpeg, ffprobe, awk]}
    results: [_film/original]
    shell: sh
    env: *scripts
    run: |
      eval "$FUNCTIONS" # sh has no pipefail, so what must not fail is never followed by a pipe
      name=$LANJOBS_PARAM_INPUT__NAME output=$LANJOBS_PARAM_OUTPUT codec=$LANJOBS_PARAM_CODEC
      say() { printf '%s\n' "$*" | tee -a _film/notes >&2; }
      tell_join() { printf '%s=%s\n' "$1" "$2" >>"$LANJOBS_OUTPUT"; }
      stream() { fact $film "streams.stream.$1.$2"; }
      main_picture() { awk -F'[.=]' '$4 == "width" { wide = $5 > 0 } $5 == "attached_pic" && !$6 && wide { print $3; exit } $4 == "index" { wide = 0 }' $film.facts; }

      # 1. Is it a film, and can this machine encode it?
      case $(printf %s "$LANJOBS_PARAM_OUTPUT__EXT" | tr A-Z a-z) in
        .mp4 | .m4v) format=mp4 ;;
        .mov) format=mov ;;
        .mkv) format=matroska ;;
        .ts) format=mpegts ;;
        .mts | .m2ts) format="mpegts -mpegts_m2ts_mode 1" ;;
        *) refuse "The result must be .mp4, .mov, .mkv or .ts, and $output is not. Add output=NAME.mkv" ;;
      esac
      ffmpeg -v error -encoders | grep -q " $codec " || not_here "The ffmpeg of $LANJOBS_NODE lacks $codec. Install another ffmpeg there, or choose another codec="
      take_film
      trap '[ $? = 0 ] || rm -f $film' EXIT # or lanjobs would keep it as a file of a failed task
      : >_film/notes
      inspect $film || refuse "$name is no film that ffmpeg can read: $(tail -1 _film/errors | sed 's/.*: //')"
      container=$(fact $film format.format_name)
      video=$(main_picture)
      case $video,$container in ,* | *,tty | *,image2 | *_pipe) refuse "$name is no film: it has no moving picture." ;; esac
      packets $film >_film/packets 2>_film/damage || refuse "$name cannot be read to its end: $(tail -1 _film/damage)"

      case $container in mpegts | mpeg)
        timed=$(sed -En 's/^streams.stream.([0-9]+).codec_type="(video|audio)"/\1/p' $film.facts | xargs)
        if awk -F, -v timed=" $timed " 'index(timed, " " $1 " ") && $4 != "N/A" {
            if ($1 in last && ($4 < last[$1] - 0.1 || $4 > last[$1] + 10)) jumps = 1
            last[$1] = $4
          } END { exit !jumps }' _film/packets
        then
          say "The times in $name jump. The jumps are closed."
          mended=mpegts streams=$(fact $film format.nb_streams)
          [ "$container" = mpegts ] || mended=vob
          ! grep -Eq 'pcm_bluray|hdmv_pgs' $film.facts || mended="mpegts -mpegts_m2ts_mode 1"
          mend $mended 2>_film/errors || not_here "The times in $name cannot be mended: $(tail -1 _film/errors)"
          inspect $film
          [ "$(fact $film format.nb_streams)" = "$streams" ] || say "Streams of an unknown kind are left out."
          video=$(main_picture)
          packets $film >_film/packets 2>/dev/null
          tell_join mend "$mended"
          tell_join mended "$(grep "^$video," _film/packets | cut -d, -f2 | cksum)"
        fi
      esac
      time_base=$(stream $video time_base)

      # 2. The settings of the encoder; add your own here. Only a recent ffmpeg passes the brightness of an HDR film on by itself.
      first_frame() { probe -select_streams "$2" -read_intervals "%+#$3" -of flat -show_frames "$1" 2>/dev/null | sed -n 's/^frames.frame.0.//p'; }
      first_frame $film $video 20 >_film/frame
      hdr=$(grep "^streams.stream.$video.side_data" $film.facts | cat - _film/frame | awk -F'[="/]+' -v codec=$codec '
        function scaled(key, by) { return codec == "libsvtav1" ? sprintf("%.4f", is[key]) : sprintf("%.0f", is[key] * by) }
        function point(of) { return "(" scaled(of "_x", 50000) "," scaled(of "_y", 50000) ")" }
        { sub(/.*[.]/, "", $1); is[$1] = $3 > 0 ? $2 / $3 : $2 }
        END {
          if (("red_x" in is) && ("max_luminance" in is))
            printf ":%s=G%sB%sR%sWP%sL(%s,%s)", codec == "libx265" ? "master-display" : "mastering-display", point("green"), point("blue"),
              point("red"), point("white_point"), scaled("max_luminance", 10000), scaled("min_luminance", 10000)
          if ("max_content" in is)
            printf ":%s=%d,%d", codec == "libx264" ? "cll" : codec == "libx265" ? "max-cll" : "content-light", is["max_content"], is["max_average"]
        }')
      # Each part repeats its headers, because two versions of an encoder write different ones.
      preset=$LANJOBS_PARAM_PRESET
      case $codec in
        libx264) option=-x264-params settings=repeat-headers=1$hdr ;;
        libx265) option=-x265-params settings=repeat-headers=1:log-level=error$hdr ;;
        libsvtav1)
          option=-svtav1-params settings=keyint=250$hdr
          preset=$(echo " ultrafast=12 superfast=11 veryfast=10 faster=9 fast=8 medium=7 slow=6 slower=5 veryslow=4" | sed "s/.* $preset=//; s/ .*//") ;;
      esac

      # 3. One frame, encoded directly, shows the size and the colours that all parts must have.
      first=_film/first.mp4 crop=
      rehearse() {
        ff $look -i $film -map 0:$video -map_chapters -1 -map_metadata -1 -frames:v 1 \
          -c:v $codec -crf $LANJOBS_PARAM_CRF -preset $preset $option $settings "$@" $first 2>_film/errors
      }
      if ! rehearse; then
        crop="crop=trunc(iw/2)*2:trunc(ih/2)*2:0:0,"
        rehearse -vf "${crop}null" || not_here "The ffmpeg of $LANJOBS_NODE cannot encode $name with $codec: $(head -3 _film/errors)"
        say "$codec needs an even width and height, so the picture loses a line of pixels at its edge."
      fi
      inspect $first && [ -n "$(fact $first streams.stream.0.width)" ] || refuse "$name is no film: it has no frame that ffmpeg can decode."
      set -- $(picture $first 0)
      filter="${crop}scale=$2:$3:out_range=$6,format=$5" pixels=$5
      [ $pixels = "$(stream $video pix_fmt | sed s/yuvj/yuv/)" ] || say "$codec changes the pixels from $(stream $video pix_fmt) to $pixels."
      case $pixels in *le) pixels=+$pixels ;; esac # with the +, an encoder without ten bits fails; without, it takes eight
      first_frame $first 0 1 >_film/encoded
      for kind in "Dolby Vision" "HDR10+" "Closed Captions" "Spherical"; do
        ! grep -q "side_data_type=.*$kind" _film/frame $film.facts || grep -q "$kind" _film/encoded || say "$codec does not keep this data of the picture: $kind."
      done
      fields=
      if grep -q interlaced_frame=1 _film/frame; then
        grep -q top_field_first=1 _film/frame && fields=tb || fields=bt
        grep -q interlaced_frame=1 _film/encoded || say "$name is interlaced. Its frames stay as they are, but players may not deinterlace them."
      fi

      # 4. Try each stream in the container of the result.
      trial=_film/trial
      codec_of() { fact $1 streams.stream.$2.codec_name | sed "s/^unknown$/$(fact $1 streams.stream.$2.codec_tag_string | tr -cd a-z0-9)/"; }
      try() { # STREAM CODEC: reports whether the result can hold a stream
        until=$(awk -F, -v i=$1 -v start="$(fact $film format.start_time)" '$1 == i && $3 + 0 > start + 0 { time = $3 - start; exit } END { print int(time) + 2 }' _film/packets)
        ff $look -i $film -i $first -map 1:0 -map 0:$1 -map_chapters -1 -c copy -c:1 $2 -t $until -f $format $trial 2>/dev/null || return 1
        inspect $trial || return 1
        [ "$(fact $trial streams.stream.1.codec_type)" = "$kind" ] || return 1
        [ $2 != copy ] || [ "$(codec_of $trial 1 | sed s/mp3/mp2/)" = "$(codec_of $film $1 | sed s/mp3/mp2/)" ] # TS has one number for both
      }
      try_picture() { ff $look -i $film -i $first -map 1:0 -c copy -map_metadata 0 -map_metadata:s:0 0:s:$video -disposition:0 "$(flags $video)" "$@" -f $format $trial 2>_film/errors && inspect $trial; }
      flags() { sed -n "s/^streams.stream.$1.disposition.\(.*\)=1/+\1/p" $film.facts | tr -d '\n' | sed 's/^+//' | grep . || echo 0; }
      note_lost() { # WHAT, then the arguments of lost
        what=$1; shift
        lost "$@" >_film/lost
        sed "s/^/$1 /" _film/lost >>_film/announced
        [ ! -s _film/lost ] || say "$output does not keep this of $what: $(paste -sd, _film/lost | sed 's/,/, /g')."
      }
      try_picture && [ "$(fact $trial streams.stream.0.codec_type)" = video ] || not_here "The ffmpeg of $LANJOBS_NODE cannot put $codec into $output. Add output=NAME.mkv"
      options="-map_metadata 0"
      case $format in
        matroska) rate=$(fact $first streams.stream.0.r_frame_rate) ;;
        mp4 | mov) # Phones save the place and the camera in tags of their own. With those, MP4 has no room for cover art.
          if lost film $trial film | grep -q ^tag && ! grep -q attached_pic=1 $film.facts; then
            options="$options -movflags use_metadata_tags"
            try_picture $options
          fi ;;
      esac
      tell_join picture "$(picture $trial 0)"
      : >_film/announced
      note_lost "the film" film $trial film
      note_lost "the picture" $video $trial 0
      kept= covers= n=0
      for i in $(sed -n 's/^streams.stream.[0-9]*.index=//p' $film.facts); do
        kind=$(stream $i codec_type) way=
        what="stream $i ($kind, $(codec_of $film $i))"
        case $i,$kind,$(stream $i codec_tag_string) in
          $video,*) way=picture ;;
          *,data,tmcd | *,data,text) continue ;; # ffmpeg writes the timecode and the chapters anew
          *,video,*) ways=copy; [ "$format,$(stream $i disposition.attached_pic)" != matroska,1 ] || { covers="$covers $i"; continue; } ;;
          *,audio,*) ways="copy aac" ;;
          *,subtitle,*) ways="copy mov_text srt" ;;
          *) ways=copy ;;
        esac
        [ -n "$way" ] || for way in $ways ""; do [ -z "$way" ] || ! try $i $way || break; done
        case $way in
          "")
            case $format,$kind in matroska,*) ;; *,audio | *,subtitle)
              ! grep -q "^$i," _film/packets || refuse "$output cannot hold $what. Add output=NAME.mkv"
            esac
            say "$output cannot hold $what. It is left out."
            continue ;;
          picture) options="$options -map 1:0 -metadata:s:$n encoder=$codec ${fields:+-field_order:$n $fields} ${rate:+-r:$n $rate -time_base:$n 1/1000}" ;;
          *)
            options="$options -map 0:$i -c:$n $way"
            [ $way = copy ] || say "$output cannot hold $what. It is converted to $way."
            [ $kind != video ] || [ "$(stream $i disposition.attached_pic)" = 1 ] || say "Only the first picture is encoded; $what is copied."
            note_lost "$what" $i $trial 1 ;;
        esac
        options="$options -map_metadata:s:$n 0:s:$i -disposition:$n $(flags $i)"
        kept="$kept $i:$kind:$way" n=$((n + 1))
      done
      for i in $covers; do # in MKV, cover art is an attached file
        type=$(stream $i codec_name | sed s/^m//)
        options="$options -attach _film/cover-$i -map_metadata:s:$n 0:s:$i -metadata:s:$n mimetype=image/$type"
        options="$options -metadata:s:$n filename=$(stream $i tags.filename | tr -c 'A-Za-z0-9.\n-' _ | grep . || echo cover.$type)"
        kept="$kept $i:video:cover" n=$((n + 1))
      done
      tell_join options "$options -f $format"
      tell_join kept "$kept"

      # 5. List the times of the frames. In a healthy MP4 or MKV each packet is a frame, apart from some at the start.
      offset=0
      if awk -F, -v video=$video '$1 == video { exit $2 != "N/A" }' _film/packets; then # ffmpeg counts frames without a time from 0
        offset=$(fact $film format.start_time | sed -n 's/^-//p' | grep . || echo 0)
      fi
      tell_join offset $offset
      decode() {
        ff -copyts -itsoffset $offset -skip_loop_filter all $look -i $film -map 0:$video -fps_mode passthrough -enc_time_base $time_base -c:v wrapped_avframe "$@" \
          -bsf:v setts=pts=PTS:dts=N-1e12 -max_error_rate 1 -f framecrc _film/decoded 2>_film/errors || not_here "The ffmpeg of $LANJOBS_NODE cannot decode $name: $(tail -3 _film/errors)"
        awk -F', *' '!/^#/ { print $3 }' _film/decoded
      }
      decode -frames:v 24 >_film/head
      awk -F, -v video=$video -v first="$(head -1 _film/head)" '$1 == video && $6 !~ /D/ && $2 >= first + 0 { print $2 }' _film/packets | sort -n >_film/times
      careful=$LANJOBS_PARAM_CAREFUL
      case $container in mov,* | matroska,*) ;; *) careful=true ;; esac
      head -24 _film/times | cmp -s - _film/head && [ -z "$(uniq -d _film/times)" ] && ! grep -q N/A _film/times || careful=true
      [ ! -s _film/damage ] && [ ! -s _film/errors ] || careful=true
      # An editor may have left hidden frames between those that are shown.
      awk -F, -v video=$video -v first="$(head -1 _film/times)" -v last="$(tail -1 _film/times)" \
        '$1 == video && $6 ~ /D/ && $2 > first + 0 && $2 < last + 0 { exit 1 }' _film/packets || careful=true
      if [ $careful = true ]; then
        echo "Decoding $name once, to count its frames." >&2
        decode >_film/times
        sort -nc _film/times 2>/dev/null || say "The times of some frames in $name go back, so the picture may stutter there."
      fi

      # 6. Choose the cuts. A part is made of units of at most 250 frames, after which an encoder starts anew anyway, so cuts cost
      # little space. The parts shrink towards the end, so that all machines finish together.
      # Decoding begins one key frame earlier than needed, or four if key frames bring the picture only bit by bit.
      early=$(probe -select_streams $video -skip_frame nointra -read_intervals "%+#600" -show_entries packet=flags:frame=pict_type -of csv $film 2>/dev/null |
        awk '/^packet,K/ { keys++ } /^frame/ { whole++ } END { print (whole < keys ? 4 : 1) }')
      set -- $(lanjobs node ls -o json --timeout 5s 2>/dev/null | awk -F'[":, ]+' '
        $2 == "state" { ready = $3 == "ready" }
        $2 == "slots" && ready && $3 > 0 { machines++; slots += $3 < 3 ? $3 : 3 }
        END { print machines ? machines " " slots : "4 8" }')
      awk -F, -v video=$video -v machines=$1 -v slots=$2 -v seconds="$LANJOBS_PARAM_PART__SECONDS" -v time_base=$time_base \
          -v early=$early -v offset=$offset -v delayed="$(grep -c 'has_b_frames=[1-9]' $film.facts)" \
          -v filter="$filter" -v encoder="$pixels,$preset,$option,\"$settings\"" -v container="$container" '
        function up(x) { return x == int(x) ? x : int(x) + 1 }
        function max(a, b) { return a > b ? a : b }
        function min(a, b) { return a < b ? a : b }
        function between(frame) { return sprintf("%.0f", soonest[frame] - int((soonest[frame] - time[frame - 1]) / 2)) }
        FILENAME ~ /times/ { soonest[frames + 0] = $1; time[frames + 0] = frames ? max($1, time[frames - 1]) : $1; frames++; next }
        $1 == video && $6 ~ /K/ && $6 !~ /D/ && $4 $3 != "N/AN/A" {
          shown[++keys] = $3 == "N/A" ? $4 : $3
          read[keys] = $4 == "N/A" ? $3 : $4
        }
        END {
          split(time_base, fraction, "/"); tick = fraction[1] / fraction[2]
          for (i = frames - 2; i >= 0; i--) soonest[i] = min(soonest[i], soonest[i + 1]) # no cut where times go back
          units = up(frames / 250)
          if (units > machines) units = up(units / machines) * machines
          most = max(12, units / max(keys, 1))                # with few key frames, each part must decode much before its own
          limit = int(56000 / (length(filter encoder) + 120)) # the list of parts must fit into an output
          least = frames / limit
          for (from = 0; from < frames; from = to) {
            if (seconds > 0) {
              while (time[from] >= time[0] + goal / tick - 0.5) goal += max(seconds, tick)
              for (to = from; to < frames && time[to] < time[0] + goal / tick - 0.5; to++);
              if (to < from + least && to < frames) longer = 1
            } else {
              done += int(max(min(max((units - done) / (2 * slots), 1), most), up(units / limit)))
              to = int(frames * done / units)
            }
            for (to = max(to, from + up(least)); to < frames && soonest[to] <= time[to - 1]; to++);
            to = min(to, frames)

            while (key < keys && shown[key + 1] + offset <= (soonest[from] + 0.5) * tick) key++
            # In a recording, ffmpeg lands on any frame, and 0.13 s early if frames are reordered. Elsewhere it lands on a key frame.
            seek = "-itsoffset," offset # no seek
            if ((k = key - early) > 1) seek = sprintf("-ss,%.3f", container ~ /^mpeg/ ? read[k] + (delayed ? 0.132 : 0.002) : (shown[k] + shown[k + 1]) / 2)
            trim = (from > 0 ? "start_pts=" between(from) : "start_frame=0") (to < frames ? ":end_pts=" between(to) : "")
            printf "part %d,%s,%s,\"trim=%s,%s\",%s,%d,%s,%d,frames %d-%d\n", parts++, offset, seek, trim, filter, encoder, video, time_base, to - from, from + 1, to
          }
          if (longer) print "This film can have " limit " parts at most, so some are longer than you have asked for." >"/dev/stderr"
        }' _film/times _film/packets >_film/parts
      frames=$(awk 'END { print NR }' _film/times) parts=$(awk 'END { print NR }' _film/parts)
      echo "Frames: $frames. Parts: $parts."
      tell_join frames $frames
      for list in parts notes announced; do lanjobs task output -- $list "$(cat _film/$list)"; done
      chmod 444 $film # lanjobs then links a large film into each task, and does not copy it

  - name: encode
    files: {from: plan}
    shards: {from: plan.parts, columns: [part, offset, seek, to, filter, pixels, preset, option, settings, stream, time_base, frames, span]}
    placement: {programs: [ffmpeg]}
    results: ["_film/part/*"]
    per_machine: 3 # each encoder has threads for all processors, and one for each slot could use up the memory
    success: {fail_fast: true}
    env: {SVT_LOG: "1"}
    # Without a shell, ffmpeg itself must count. tpad adds a last frame, and the bitstream filters let it through only if its number is
    # wrong. It then cannot be written, and its file name, in a folder that does not exist, is the error message.
    command: [ffmpeg, -nostdin, -v, error, -max_error_rate, "1", -copyts, -probesize, 50M, -analyzeduration, 30M,
      -itsoffset, "${LANJOBS_ITEM_OFFSET}", -noaccurate_seek, -seek_timestamp, "1", "${LANJOBS_ITEM_SEEK}", "${LANJOBS_ITEM_TO}", -i, _film/original,
      -filter_complex, "[0:${LANJOBS_ITEM_STREAM}]${LANJOBS_ITEM_FILTER},split=3[part][times][all];[all]tpad=stop=1[count]",

      -map, "[part]", -fps_mode, passthrough, -enc_time_base, "${LANJOBS_ITEM_TIME_BASE}", -c:v, "${LANJOBS_PARAM_CODEC}", -crf, "${LANJOBS_PARAM_CRF}",
      -pix_fmt, "${LANJOBS_ITEM_PIXELS}", -preset, "${LANJOBS_ITEM_PRESET}", "${LANJOBS_ITEM_OPTION}", "${LANJOBS_ITEM_SETTINGS}",
      -map_chapters, "-1", -map_metadata, "-1", -use_editlist, "0", "_film/part/${LANJOBS_SHARD}.mp4",

      -map, "[times]", -fps_mode, passthrough, -enc_time_base, "${LANJOBS_ITEM_TIME_BASE}", -c:v, wrapped_avframe,
      -bsf:v, "setts=pts=PTS:dts=N-1e12", -f, framecrc, "_film/part/${LANJOBS_SHARD}.txt",

      -map, "[count]", -fps_mode, passthrough, -enc_time_base, "${LANJOBS_ITEM_TIME_BASE}", -c:v, wrapped_avframe,
      -bsf:v, "setts=ts=not(NEXT_PTS-NOPTS)*abs(N-${LANJOBS_ITEM_FRAMES}),noise=drop=not(pts)",
      -f, image2, -update, "1", "${LANJOBS_ITEM_PART} does not have its ${LANJOBS_ITEM_FRAMES} frames / if the film is damaged, add careful=true"]

  - name: join
    files: ["${LANJOBS_PARAM_INPUT}", {from: encode}]
    placement: {programs: [ffmpeg, ffprobe, awk]}
    results: ["${LANJOBS_PARAM_OUTPUT}"]
    shell: sh
    env: *scripts
    run: |
      eval "$FUNCTIONS" # sh has no pipefail, so what must not fail is never followed by a pipe
      planned() { lanjobs task input "plan.$1"; }
      differs() { not_here "The result differs from $LANJOBS_PARAM_INPUT__NAME: $*"; }
      take_film
      kept=$(planned kept) n=0
      for stream in $kept; do
        case $stream in
          *:picture) video=${stream%%:*} place=$n ;;
          *:cover) ff -v fatal -i $film -map 0:${stream%%:*} -c copy -f image2 _film/cover-${stream%%:*} ;;
        esac
        n=$((n + 1))
      done
      if lanjobs task inputs plan | cut -f2 | grep -qx mend; then
        mend $(planned mend) 2>/dev/null
        [ "$(packets $film 2>/dev/null | grep "^$video," | cut -d, -f2 | cksum)" = "$(planned mended)" ] ||
          not_here "The ffmpeg of $LANJOBS_NODE closes the jumps in another way than the one that has planned the parts."
      fi
      inspect $film

      # 1. Each part has listed the times that its frames have in the original. They say where it belongs.
      : >_film/overlaps
      awk -F'[,/:] *' -v parts="$(planned parts | wc -l)" -v start="$(fact $film format.start_time)" -v offset="$(planned offset)" 'BEGIN {
        for (part = 0; part < parts + 0; part++) {
          for (n = 0; (getline <("_film/part/" part ".txt")) > 0;) {
            if (/^#tb/) tick = $2 / $3
            if (/^#/) continue
            time = sprintf("%.6f", $3 * tick - offset - start) + 0; lasts = $4 * tick
            if (frames++ && time < last) printf "%.6f,%.6f\n", time, last >"_film/overlaps"; else last = time
            printf "%.6f\n", time >"_film/times"
            if (!n++) begins[part] = time
          }
          close("_film/part/" part ".txt")
          if (part > 0) printf "duration %.6f\n", begins[part] - begins[part - 1] >"_film/list"
          print "file part/" part ".mp4" >"_film/list"
        }
        printf "%.6f %.6f %.6f %.6f\n", -start, begins[0], last, lasts
      }' >_film/span
      read -r shift first last lasts <_film/span
      result=_film/result
      ff -copyts -itsoffset $shift $look -i $film -itsoffset $first -f concat -i _film/list -c copy \
        -bsf:$place "setts=pts=PTS:dts=DTS:duration=if(gt(PTS*TB\,$last-0.0005)\,$lasts/TB\,min(DURATION\,$last/TB-PTS))" $(planned options) $result \
        2>_film/errors || not_here "The ffmpeg of $LANJOBS_NODE cannot join the parts: $(tail -3 _film/errors)"

      # 2. Compare the streams, the picture, the metadata and the chapters.
      inspect $result
      [ "$(picture $result $place)" = "$(planned picture)" ] || differs "its picture is $(picture $result $place), not $(planned picture)."
      lost film $result film | sed 's/^/film /' >_film/lost
      n=0 pairs=
      for stream in $kept; do
        i=${stream%%:*} kind=${stream#*:}
        # MP4 puts cover art behind all other streams.
        at=$(sed -n "s/^streams.stream.\([0-9]*\).codec_type=\"${kind%:*}\"/\1/p" $result.facts | sed -n "$(echo "$pairs ${kind%:*}" | tr ' :' '\n\n' | grep -cx "${kind%:*}")p")
        [ -n "$at" ] || differs "it lacks stream $i."
        lost $i $result $at | sed "s/^/$i /" >>_film/lost
        pairs="$pairs $i:$at:$kind"
      done
      planned announced >_film/announced
      echo - >>_film/announced
      ! grep -vxFf _film/announced _film/lost >_film/missing || differs "it lacks $(paste -sd, _film/missing)."

      # 3. Compare the time of each frame, and the number of packets and the end of each other stream.
      packets $film >_film/before 2>/dev/null
      packets $result >_film/after 2>/dev/null
      awk -F, -v video=$place '$1 == video && $6 !~ /D/ { print $3 }' _film/after | sort -n >_film/shown
      sort -n _film/times | paste -d, - _film/shown >_film/frames
      fault=$(awk -F, -v planned="$(planned frames)" -v pairs="$pairs" -v shift=$shift '
        function far(a, b, limit) { return a - b > limit || b - a > limit }
        function fail(text) { print text; failed = 1; exit }
        function overlaps(time, i) { # where the times of the original go back, every encode moves frames
          for (i in until) if (time >= since[i] && time <= until[i]) return 1
        }
        FILENAME ~ /overlaps/ { since[FNR] = $1; until[FNR] = $2; next }
        FILENAME ~ /frames/ {
          if (!frames++) late = $2 - $1 # some containers move all streams
          if ($1 == "" || $2 == "") fail("it has " ($1 == "" ? "more" : "fewer") " frames.")
          if (far($2 - late, $1, 0.0021) && !overlaps($1)) fail("frame " frames " is at " ($2 - late) " s, not at " $1 " s.")
          next
        }
        $5 > 2 && $3 != "N/A" { # an empty packet ends a subtitle
          side = FILENAME ~ /before/; time = side ? $3 + shift : $3 - late
          if (time > 0.05) { count[side, $1]++; end[side, $1] = time }
        }
        END {
          if (failed) exit
          if (frames != planned) fail("it has " frames " frames, not " planned ".")
          for (n = split(pairs, list, " "); n > 0; n--) {
            split(list[n], pair, ":"); old = 1 SUBSEP pair[1]; new = 0 SUBSEP pair[2]
            copied = pair[4] == "copy"
            if (pair[3] == "audio" && far(end[old], end[new], copied ? 0.05 : 0.3))
              fail("stream " pair[1] " ends at " (end[new] + 0) " s, not at " (end[old] + 0) " s.")
            if (pair[3] ~ /audio|subtitle/ && (copied ? far(count[old], count[new], 2) : count[old] > 2 && !count[new]))
              fail("stream " pair[1] " has " (count[new] + 0) " packets, not " (count[old] + 0) ".")
          }
        }' _film/overlaps _film/frames _film/before _film/after)
      [ -z "$fault" ] || differs "$fault"

      planned notes | grep . >&2 || true
      mkdir -p "$(dirname "./$LANJOBS_PARAM_OUTPUT")"
      mv $result "./$LANJOBS_PARAM_OUTPUT"
