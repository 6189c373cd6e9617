package transport

import (
	"fmt"
	"sync"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"lanjobs/task"
)

// MaxMessageBytes limits the size of a request or response between nodes. The largest message assigns 256 shards to a worker,
// each with a checkpoint of the maximum size.
const MaxMessageBytes = 64 << 20

// messageDepth bounds how deep lists and maps may be nested in a message; ours have about five levels.
const messageDepth = 32

// messageHandle configures MessagePack to encode structs as maps keyed by Go field name. It ignores JSON tags, so that a change of the HTTP
// API does not change the protocol between nodes.
var messageHandle = sync.OnceValue(func() *codec.MsgpackHandle {
	h := &codec.MsgpackHandle{}
	h.TypeInfos = codec.NewTypeInfos([]string{"codec"})
	h.WriteExt = true // encode strings and byte slices as different types
	h.MaxDepth = messageDepth
	return h
})

// Encode writes a message as MessagePack. The error is task.ErrTooLarge above MaxMessageBytes.
func Encode(v any) ([]byte, error) {
	var b []byte
	if err := codec.NewEncoderBytes(&b, messageHandle()).Encode(v); err != nil {
		return nil, fmt.Errorf("encode %T: %w", v, err)
	}
	if len(b) > MaxMessageBytes {
		return nil, tooLarge(fmt.Sprintf("a message of %d bytes (%T)", len(b), v))
	}
	return b, nil
}

// Decode decodes a MessagePack message into v, which must point to a zero value. It skips unknown fields. It returns task.ErrInvalid if the
// message is truncated or has trailing bytes.
func Decode(b []byte, v any) error {
	if len(b) > MaxMessageBytes {
		return tooLarge(fmt.Sprintf("a message of %d bytes (%T)", len(b), v))
	}
	reserve(v, len(b))
	d := codec.NewDecoderBytes(b, messageHandle())
	if err := d.Decode(v); err != nil {
		return fmt.Errorf("%w: decode %T: %w", task.ErrInvalid, v, err)
	}
	if n := len(b) - d.NumBytesRead(); n > 0 {
		return fmt.Errorf("%w: decode %T: %d extra bytes after the message", task.ErrInvalid, v, n)
	}
	return nil
}

// reserve gives a message that may carry a long list its memory in one piece. The decoder would enlarge it in steps of 256 KiB, and copy it
// at each step.
func reserve(message any, size int) {
	if size < 1<<20 {
		return
	}
	switch m := message.(type) {
	case *APIRequest:
		m.Body = make([]byte, 0, size)
	case *APIReply:
		m.Body = make([]byte, 0, size)
	case *SpecReply:
		m.JSON = make([]byte, 0, size)
	}
}

func tooLarge(what string) error {
	return task.NewProblem(task.ErrTooLarge, fmt.Sprintf("%s exceeds the limit of %d bytes.", what, MaxMessageBytes), "")
}
