package web

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"strings"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
	"lanjobs/transport/apitest"
)

// filmShards is the number of shards of the job jfilm, which fakeAPI makes up. Shard 2 has failed, and shard 3 runs.
const filmShards = 300

func filmShard(k int) apitype.ShardView {
	s := apitype.ShardView{Stage: "main", Shard: k, Item: fmt.Sprintf("in/take %d.mov", k), State: "succeeded", NodeName: "nas", Attempt: 1, History: []apitype.AttemptView{{Attempt: 1, Seconds: 75}}}
	switch k {
	case 2:
		s.Item, s.State, s.Last = "in/broken.mov", "failed", "exit 1 on nas"
	case 3:
		s.State, s.Progress = "running", "30%"
	}
	return s
}

var filmFrame = sync.OnceValue(func() string {
	var frame bytes.Buffer
	_ = png.Encode(&frame, image.NewGray(image.Rect(0, 0, 400, 20)))
	return frame.String()
})

// filmResults returns the content of the job's results by name.
func (a *fakeAPI) filmResults() map[string]string {
	if a.results != nil {
		return a.results
	}
	all := map[string]string{"out/film.mkv": "a film", "out/damaged.png": "no picture"}
	for k := range 70 {
		all[fmt.Sprintf("out/frame%d.png", k)] = filmFrame()
	}
	return all
}

func sumOf(content string) task.Sum {
	return task.Sum(fmt.Sprintf("%x", sha256.Sum256([]byte(content))))
}

// serveFilm adds the job jfilm and its recipe.
func (a *fakeAPI) serveFilm() {
	a.ReplyJSON(apitype.ListRecipes, `{"items": [{`+filmParams+`}]}`)
	a.ReplyJSON(apitype.GetRecipe.At("film"), `{`+filmParams+`}`)
	a.ReplyJSON(apitype.GetJobParams.At("jfilm"), `{`+filmParams+`, "values": `+filmValues+`}`)
	a.HandleRaw(apitype.DownloadResult.Request, a.sendResult)
	a.Handle(apitype.DownloadFiles, a.contents)
	a.Reply(apitype.GetJob.At("jfilm"), func(*http.Request) apitype.JobView {
		n := apitype.Counts{Total: filmShards, Succeeded: filmShards - 2, Failed: 1, Running: 1}
		started := stillClock{}.Wall()
		var values []task.Param
		_ = json.Unmarshal([]byte(filmValues), &values)
		return apitype.JobView{ID: "jfilm", Params: values, Name: "film", State: task.JobRunning, Submitted: started.Add(-time.Minute), Started: &started, AgeSeconds: 250, HasResults: true,
			Shards: n, Stages: []apitype.StageView{{Name: "main", State: "open", Shards: n}}}
	})
	a.Reply(apitype.ListResults.At("jfilm"), func(*http.Request) apitype.List[apitype.ResultView] {
		var list apitype.List[apitype.ResultView]
		for name, content := range a.filmResults() {
			file := apitype.ResultView{Name: name, Size: int64(len(content)), Sum: sumOf(content), Stage: "main", NodeName: "nas"}
			if content == "beside an empty folder" {
				file.EmptyFolders = []string{"refs/tags"}
			}
			if content != "unreachable" {
				file.Copies = []string{"nas"}
			}
			list.Items = append(list.Items, file)
		}
		return list
	})
	a.Reply(apitype.GetGrid.At("jfilm", "main"), func(*http.Request) apitype.Grid {
		g := apitype.Grid{Stage: "main", Each: 1}
		for k := range filmShards {
			s := filmShard(k)
			one := map[string]int64{s.State: 1}
			g.Cells = append(g.Cells, apitype.GridCell{Total: 1, Succeeded: one["succeeded"], Failed: one["failed"], Active: one["running"], Shard: k, Item: s.Item, State: s.State, NodeName: s.NodeName})
		}
		return g
	})
	a.Reply(apitype.ListShards.At("jfilm"), func(r *http.Request) apitype.List[apitype.ShardView] {
		var list apitype.List[apitype.ShardView]
		for k := range itemsPerPage {
			if s := filmShard(k); has(r.URL.Query().Get("state"), s.State) {
				list.Items = append(list.Items, s)
			}
		}
		return list
	})
	a.Reply(apitype.ListItems.At("jfilm"), func(r *http.Request) apitype.ItemList {
		list := apitype.ItemList{States: map[string]int{"succeeded": filmShards - 2, "failed": 1, "running": 1}}
		for k := range itemsPerPage {
			s := filmShard(k)
			frames := task.Map([]int{k, k + 1, k + 2}, func(n int) task.File { return task.File{Name: fmt.Sprintf("out/frame%d.png", n), Size: 90} })
			if a.results != nil {
				frames = nil
				for name, content := range a.results {
					frames = append(frames, task.File{Name: name, Size: int64(len(content))})
				}
			}
			if has(r.URL.Query().Get("state"), s.State) {
				list.Items = append(list.Items, apitype.ShardItems{ShardView: s, Rows: []apitype.ItemView{{Item: s.Item, State: s.State, Results: frames}}})
			}
		}
		list.Next = "0.24"
		return list
	})
	a.Reply(apitype.GetShard.At("jfilm", "main", 0), func(*http.Request) apitype.ShardView { return filmShard(0) })
}

// contents sends files by their sums, to all but a viewer.
func (a *fakeAPI) contents(r *http.Request) (all apitype.Bytes, _ error) {
	if a.role == "viewer" {
		return nil, task.ErrNotAllowed
	}
	bySum := map[task.Sum]string{}
	for _, content := range a.filmResults() {
		bySum[sumOf(content)] = content
	}
	for _, f := range apitest.BodyOf(apitype.DownloadFiles, r).Files {
		all = append(all, bySum[f.Sum]...)
	}
	return all, nil
}

func (a *fakeAPI) sendResult(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("name")
	switch content, ok := a.filmResults()[name]; {
	case a.role == "":
		transport.WriteProblem(w, r, task.ErrNotAllowed)
	case !ok:
		transport.WriteProblem(w, r, task.ErrNotFound)
	default:
		w.Header().Set("ETag", `"`+string(sumOf(content))+`"`)
		http.ServeContent(w, r, name, time.Time{}, strings.NewReader(content)) // with a content type that the dashboard must not pass on
	}
}
