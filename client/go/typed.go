package henge

import (
	"context"
	"encoding/json"

	"henge/internal/pb"
)

// A Codec turns the values of a program into bytes and back. Several goroutines may use it at once.
type Codec[T any] interface {
	Encode(value T) ([]byte, error)
	Decode(data []byte) (T, error)
}

// JSON returns the codec of package encoding/json.
func JSON[T any]() Codec[T] { return jsonCodec[T]{} }

type jsonCodec[T any] struct{}

func (jsonCodec[T]) Encode(value T) ([]byte, error) { return json.Marshal(value) }

func (jsonCodec[T]) Decode(data []byte) (value T, err error) {
	err = json.Unmarshal(data, &value)
	return value, err
}

// A TypedClient reads and writes values of the type T, in a bucket of any kind. If its codec fails, so does the call,
// with an [ErrInvalidArgument] that wraps the codec's error.
type TypedClient[T any] struct {
	client *Client
	codec  Codec[T]
}

// Typed returns a view of the client whose calls have this codec and these options.
func Typed[T any](client *Client, codec Codec[T], options ...Option) *TypedClient[T] {
	return &TypedClient[T]{client.With(options...), codec}
}

// WithResolver returns a view that merges concurrent values with this function, as a [Resolver] does.
func (t *TypedClient[T]) WithResolver(merge func(values []T) (T, error)) *TypedClient[T] {
	if merge == nil {
		return Typed(t.client, t.codec, Resolver(nil))
	}
	return Typed(t.client, t.codec, Resolver(func(siblings [][]byte) (data []byte, err error) {
		values := make([]T, len(siblings))
		for i, sibling := range siblings {
			if values[i], err = t.decode(sibling); err != nil {
				return nil, err
			}
		}
		return t.encodeResult(merge(values))
	}))
}

// Get is like [Client.Get]. The value of an absent key is the zero value, which Read.Exists tells from a stored one.
// Without a resolver, the error is [ErrConflict] if the key has several values. The Read is valid beside that error and
// beside one of the codec, so its Seen can replace what the key holds.
func (t *TypedClient[T]) Get(ctx context.Context, key string, options ...Option) (value T, read Read, err error) {
	c := t.client.With(options...)
	read, err = c.reading(ctx, "get", func() (Read, error) {
		read, err := c.get(ctx, key)
		if err == nil {
			value, err = t.valueOf(read)
		}
		return read, err
	})
	return value, read, err
}

// Put is like [Client.Put].
func (t *TypedClient[T]) Put(ctx context.Context, key string, value T, options ...Option) (Receipt, error) {
	c := t.client.With(options...)
	return c.writing(ctx, "put", func() (Receipt, error) {
		data, err := t.encodeResult(value, nil)
		if err != nil {
			return Receipt{}, err
		}
		return c.replace(ctx, key, pb.Op_OP_PUT, data, c.ttlMs())
	})
}

// Update is like [Client.Update]. The function gets the zero value for an absent key. Without a resolver, the error is
// [ErrConflict] if the key has several values.
func (t *TypedClient[T]) Update(ctx context.Context, key string, change func(value T, exists bool) (T, error),
	options ...Option) (Receipt, error) {
	if change == nil {
		return t.client.Update(ctx, key, nil, options...)
	}
	return t.client.Update(ctx, key, func(now Read) ([]byte, error) {
		value, err := t.valueOf(now)
		if err != nil {
			return nil, err
		}
		return t.encodeResult(change(value, now.Exists()))
	}, options...)
}

func (t *TypedClient[T]) valueOf(read Read) (none T, err error) {
	data, err := read.Value()
	if err != nil || !read.Exists() {
		return none, err
	}
	return t.decode(data)
}

func (t *TypedClient[T]) decode(data []byte) (none T, err error) {
	value, err := t.codec.Decode(data)
	if err != nil {
		return none, invalid("the codec can't read the stored value: use the codec that wrote it, or replace it with a put").
			because(err)
	}
	return value, nil
}

// encodeResult encodes the result of a function, or passes its error on.
func (t *TypedClient[T]) encodeResult(value T, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	data, err := t.codec.Encode(value)
	if err != nil {
		return nil, invalid("the codec can't write the value: give one that it supports").because(err)
	}
	return data, nil
}
