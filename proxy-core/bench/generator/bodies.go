package main

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
)

const megabyte = 1 << 20

// bodies holds the content that the origin sends and the load expects, by name.
type bodies map[string][]byte

func readBodies(directory string) (bodies, error) {
	files, err := os.ReadDir(directory)
	if err != nil {
		return nil, err
	}
	content := bodies{}
	for _, file := range files {
		if content[file.Name()], err = os.ReadFile(filepath.Join(directory, file.Name())); err != nil {
			return nil, err
		}
	}
	if len(content.block()) != megabyte {
		return nil, fmt.Errorf("%s has no file 'block' of one MB", directory)
	}
	return content, nil
}

// block returns one MB of noise. All large bodies repeat it.
func (b bodies) block() []byte {
	return b["block"]
}

// noise returns a part of the endless repetition of the block.
func (b bodies) noise(offset, length int) io.Reader {
	return io.LimitReader(&repetition{b.block(), offset}, int64(length))
}

type repetition struct {
	block  []byte
	offset int
}

func (r *repetition) Read(buffer []byte) (int, error) {
	n := copy(buffer, r.block[r.offset%len(r.block):])
	r.offset += n
	return n, nil
}

func checksum(reader io.Reader) (uint32, error) {
	sum := crc32.NewIEEE()
	_, err := io.CopyBuffer(sum, reader, make([]byte, 256<<10))
	return sum.Sum32(), err
}

// webSocketFrame returns a binary message of 126 bytes to one MB. The mask of a client's frame is zero.
func (b bodies) webSocketFrame(size int, masked bool) []byte {
	head := binary.BigEndian.AppendUint16([]byte{0x82, 126}, uint16(size))
	if size > 0xffff {
		head = binary.BigEndian.AppendUint64([]byte{0x82, 127}, uint64(size))
	}
	if masked {
		head[1] |= 0x80
		head = append(head, 0, 0, 0, 0)
	}
	return append(head, b.block()[:size]...)
}

// event is the server-sent event that the origin repeats.
var event = fmt.Sprintf("data: %0100d\n\n", 0)
