package output

import "bytes"

// Count is the size of a stream.
type Count struct {
	Bytes    int64 `json:"bytes"`
	Lines    int64 `json:"lines"`
	EndsLine bool  `json:"ends_line"`
}

// Add counts further output.
func (c *Count) Add(data []byte) {
	if len(data) > 0 {
		c.Bytes += int64(len(data))
		c.Lines += int64(bytes.Count(data, []byte("\n")))
		c.EndsLine = data[len(data)-1] == '\n'
	}
}
