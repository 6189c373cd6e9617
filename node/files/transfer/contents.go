package transfer

import (
	"context"
	"io"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/transport"
)

// WriteContents writes stored files of this and other machines to w, one after the other. It makes one search, and one request to each
// machine. It stops without an error before the first file that no reachable machine has.
func (s *Service) WriteContents(ctx context.Context, w io.Writer, files []task.File) error {
	holders := s.holdersOf(ctx, files)
	pieces := map[task.NodeID][]piece{}
	for i, f := range files {
		id := holders[f.Sum]
		if id == "" {
			files = files[:i]
			break
		}
		pieces[id] = append(pieces[id], piece{Sum: f.Sum, Size: f.Size})
	}
	bodies := map[task.NodeID]io.Reader{}
	for id := range pieces {
		body, err := s.fetcher.open(ctx, id, &fileRequest{Pieces: pieces[id], Now: true}, &meter{})
		if err != nil {
			return err
		}
		defer body.Close()
		bodies[id] = body
	}
	for _, f := range files {
		if err := filestore.CopyN(ctx, w, bodies[holders[f.Sum]], f.Size); err != nil {
			return err
		}
	}
	return nil
}

// holdersOf returns one machine for each file that it finds. It prefers this one.
func (s *Service) holdersOf(ctx context.Context, files []task.File) map[task.Sum]task.NodeID {
	holders := map[task.Sum]task.NodeID{}
	var elsewhere []task.Sum
	for _, f := range files {
		if s.store.Has(ctx, f.Sum) {
			holders[f.Sum] = s.cluster.Self
		} else {
			elsewhere = append(elsewhere, f.Sum)
		}
	}
	if len(elsewhere) == 0 {
		return holders
	}
	ctx, in := s.searcher.inquire(ctx, transport.HaveRequest{Sums: elsewhere})
	in.want(elsewhere, nil)
	s.searcher.search(ctx, in, s.searcher.partners.recent())
	for _, id := range in.holders {
		for sum := range in.found[id] {
			holders[sum] = id
		}
	}
	return holders
}
