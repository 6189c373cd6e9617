package transfer

import (
	"context"
	"io"

	"lanjobs/transport"
)

// Stage receives a file of a new job, without adding it to the store yet. If it succeeds, the caller must close the file.
func (s *Service) Stage(ctx context.Context, from io.Reader) (transport.StagedFile, error) {
	f, err := s.store.Stage(ctx, from)
	if err != nil {
		return nil, err
	}
	return f, nil
}
