package api

import (
	"bufio"
	"cmp"
	"net/http"

	"lanjobs/task/format/apitype"
)

// contentsBuffer is how many bytes of small files share one write to the connection.
const contentsBuffer = 64 << 10

// contents answers POST /v1/files/contents. It needs no ledger, because an operator may read every stored file anyway, as the input of a job.
func (h *wholeJobHandlers) contents(w http.ResponseWriter, q *request) error {
	var b apitype.FilesBody
	if err := q.decode(&b); err != nil {
		return err
	}
	if err := checkFiles(b.Files); err != nil {
		return err
	}
	return h.stream(w, q, typeBytes, func() error {
		out := bufio.NewWriterSize(w, contentsBuffer)
		err := h.files.files.WriteContents(q.http.Context(), out, b.Files)
		return cmp.Or(err, out.Flush())
	})
}
