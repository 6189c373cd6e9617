package wire

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"reflect"

	"lanjobs/task"
)

// ErrDamaged is the error of data that ends early or has a wrong length in it.
var ErrDamaged = errors.New("data ends early or a length is wrong")

// Codec writes fields to the end of Data or, if Reading is set, reads them from its beginning. The zero value is ready to write. Encoding
// never modifies the values, so other goroutines may read them meanwhile.
type Codec struct {
	Data    []byte
	Reading bool
	// Err is the first error of reading. From then on every field reads as zero.
	Err error
	// Keep is for decoded values that live long: byte strings are copied, and equal texts mostly share one copy. Otherwise byte strings
	// share the memory of Data.
	Keep bool

	inRecord bool
	texts    *[128]string // cache of recently read strings
}

// Record is a record whose fields are not simply the exported ones of its struct. Code names them for both directions.
type Record interface{ Code(c *Codec) }

// Fields writes or reads fields, each given by a pointer. At the end of a record, fields that its writer did not know yet read as zero.
func (c *Codec) Fields(fields ...any) {
	for _, f := range fields {
		if c.Reading && c.inRecord && len(c.Data) == 0 {
			return
		}
		c.field(f)
	}
}

func (c *Codec) field(f any) {
	switch f := f.(type) {
	case *string:
		c.text(f)
	case *task.JobID:
		c.text((*string)(f))
	case *task.NodeID:
		c.text((*string)(f))
	case *task.RequestID:
		c.text((*string)(f))
	case *task.End:
		c.text((*string)(f))
	case *[]byte:
		c.byteString(f)
	case *bool:
		c.flag(f)
	case *int:
		n := int64(*f)
		if c.Int64(&n); c.Reading {
			*f = narrow(n)
		}
	case *int32:
		n := int64(*f)
		if c.Int64(&n); c.Reading {
			*f = int32(narrow(n))
		}
	case *int64:
		c.Int64(f)
	case *task.Millis:
		c.Int64((*int64)(f))
	case *task.Instant:
		c.Int64((*int64)(f))
	case *uint64:
		c.Uint64(f)
	case *task.Token:
		c.Uint64((*uint64)(f))
	case *[]task.Token:
		codeSteps(c, f)
	case *[]int:
		codeSteps(c, f)
		for i := 0; c.Reading && i < len(*f); i++ {
			(*f)[i] = narrow(int64((*f)[i]))
		}
	case *[]task.KV:
		n := c.count(len(*f))
		for i := range n {
			if c.Reading {
				*f = append(*f, task.KV{})
			}
			c.text(&(*f)[i].Name)
			c.text(&(*f)[i].Value)
		}
	case *task.Outcome:
		c.Record(func() {
			// Exit codes of Windows are 32 bits without a sign. An int of a 32-bit member does not hold them, so all members keep them signed.
			code := int(int32(f.ExitCode))
			c.Fields(&f.End, &code, &f.Signal, &f.RunMillis, &f.Wait, &f.Message, &f.Tail)
			if c.Reading {
				f.ExitCode = code
			}
		})
	case *task.Load: // its other fields are not stored
		c.Record(func() { c.Fields(&f.CPU, &f.MemFreeMB, &f.DiskFreeMB) })
	case Record:
		c.Record(func() { f.Code(c) })
	default:
		c.value(reflect.ValueOf(f).Elem())
	}
}

// narrow makes an int of a number that was read. Some members have ints of 32 bits, and all members must keep the same value.
func narrow(n int64) int { return int(min(max(n, math.MinInt32), math.MaxInt32)) }

// value writes or reads any other type by its kind.
func (c *Codec) value(v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		s := v.String()
		if c.text(&s); c.Reading {
			v.SetString(s)
		}
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		n := v.Int()
		if c.Int64(&n); v.OverflowInt(n) {
			c.Fail()
		} else if c.Reading {
			v.SetInt(n)
		}
	case reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		n := v.Uint()
		if c.Uint64(&n); v.OverflowUint(n) {
			c.Fail()
		} else if c.Reading {
			v.SetUint(n)
		}
	case reflect.Float64:
		if !c.Reading {
			c.Data = binary.LittleEndian.AppendUint64(c.Data, math.Float64bits(v.Float()))
		} else if p := c.take(8); p != nil {
			v.SetFloat(math.Float64frombits(binary.LittleEndian.Uint64(p)))
		}
	case reflect.Pointer: // nil = absent
		there := !v.IsNil()
		if c.flag(&there); !there {
			return
		}
		if c.Reading {
			v.Set(reflect.New(v.Type().Elem()))
		}
		c.field(v.Interface())
	case reflect.Slice:
		pointers := v.Type().Elem().Kind() == reflect.Pointer
		for i := range c.count(v.Len()) {
			if c.Reading {
				if c.Err != nil {
					return
				}
				fresh := reflect.New(v.Type().Elem()).Elem()
				if pointers {
					fresh.Set(reflect.New(v.Type().Elem().Elem()))
				}
				v.Set(reflect.Append(v, fresh))
			}
			if e := v.Index(i); pointers { // list elements are never nil
				c.field(e.Interface())
			} else {
				c.field(e.Addr().Interface())
			}
		}
	case reflect.Struct:
		c.Record(func() {
			for i := range v.NumField() {
				if f := v.Field(i); v.Type().Field(i).IsExported() {
					c.Fields(f.Addr().Interface())
				}
			}
		})
	default:
		panic(fmt.Sprintf("wire: no form for %s", v.Type()))
	}
}

// Record encodes or decodes one length-prefixed record by calling fields. A reader skips unknown trailing fields.
func (c *Codec) Record(fields func()) {
	outer := c.inRecord
	c.inRecord = true
	if c.Reading {
		body := c.taken()
		rest := c.Data
		c.Data = body
		if len(body) == 0 { // not even one field
			c.Fail()
		}
		if c.Err == nil {
			fields()
		}
		if c.inRecord = outer; c.Err == nil {
			c.Data = rest
		}
		return
	}
	// Most records are under 128 bytes: leave one byte for the length and move the body only when it needs more.
	at := len(c.Data)
	c.Data = append(c.Data, 0)
	fields()
	c.inRecord = outer
	n := len(c.Data) - at - 1
	if n < 0x80 {
		c.Data[at] = byte(n)
		return
	}
	var head [binary.MaxVarintLen64]byte
	h := binary.PutUvarint(head[:], uint64(n))
	c.Data = append(c.Data, head[:h-1]...)
	copy(c.Data[at+h:], c.Data[at+1:at+1+n])
	copy(c.Data[at:], head[:h])
}

// Fail notes that the data is damaged.
func (c *Codec) Fail() {
	if c.Err == nil {
		c.Err = ErrDamaged
	}
	c.Data = nil
}

// Uint64 writes or reads a number that is never negative.
func (c *Codec) Uint64(v *uint64) {
	if !c.Reading {
		c.Data = binary.AppendUvarint(c.Data, *v)
		return
	}
	read, n := binary.Uvarint(c.Data)
	c.skip(n)
	*v = read
}

// Int64 writes or reads a number.
func (c *Codec) Int64(v *int64) {
	if !c.Reading {
		c.Data = binary.AppendVarint(c.Data, *v)
		return
	}
	read, n := binary.Varint(c.Data)
	c.skip(n)
	*v = read
}

// skip goes on after a number that took n bytes.
func (c *Codec) skip(n int) {
	if n <= 0 {
		c.Fail()
		return
	}
	c.Data = c.Data[n:]
}

func (c *Codec) flag(v *bool) {
	if c.Reading {
		p := c.take(1)
		*v = p != nil && p[0] != 0
		return
	}
	if *v {
		c.Data = append(c.Data, 1)
	} else {
		c.Data = append(c.Data, 0)
	}
}

func (c *Codec) text(s *string) {
	if !c.Reading {
		c.Data = append(binary.AppendUvarint(c.Data, uint64(len(*s))), *s...)
		return
	}
	p := c.taken()
	if !c.Keep || len(p) == 0 || len(p) > 64 {
		*s = string(p)
		return
	}
	if c.texts == nil {
		c.texts = new([128]string)
	}
	known := &c.texts[(uint(p[0])+31*uint(p[len(p)-1])+7*uint(p[len(p)/2])+uint(len(p)))%128]
	if *known != string(p) {
		*known = string(p)
	}
	*s = *known
}

func (c *Codec) byteString(b *[]byte) {
	if !c.Reading {
		c.Data = append(binary.AppendUvarint(c.Data, uint64(len(*b))), *b...)
		return
	}
	*b = c.taken()
	if len(*b) == 0 {
		*b = nil
	} else if c.Keep {
		*b = bytes.Clone(*b)
	}
}

// codeSteps writes or reads a list of numbers that lie close together, as differences.
func codeSteps[T ~int | ~uint64](c *Codec, list *[]T) {
	last := int64(0)
	for i := range c.count(len(*list)) {
		if !c.Reading {
			step := int64((*list)[i]) - last
			c.Int64(&step)
			last += step
			continue
		}
		var step int64
		if c.Int64(&step); c.Err != nil {
			return
		}
		last += step
		*list = append(*list, T(last))
	}
}

// count writes or reads the length of a list. Each element takes at least one byte, so that a forged length is noticed before memory is
// allocated.
func (c *Codec) count(length int) int {
	n := uint64(length)
	if c.Uint64(&n); c.Reading && n > uint64(len(c.Data)) {
		c.Fail()
		return 0
	}
	return int(n)
}

func (c *Codec) taken() []byte {
	var n uint64
	c.Uint64(&n)
	return c.take(n)
}

func (c *Codec) take(n uint64) []byte {
	if n > uint64(len(c.Data)) {
		c.Fail()
		return nil
	}
	p := c.Data[:n:n]
	c.Data = c.Data[n:]
	return p
}
