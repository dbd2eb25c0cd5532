// Package userfile reads the files that a user names, up to a limit, so that a wrong file cannot use up the memory.
package userfile

import (
	"errors"
	"io"
	"os"
)

// MaxSize is far above the rendered manifests of large charts, and above the state file of a cluster with 150,000 Pods.
const MaxSize = 64 << 20

var errTooLarge = errors.New("the file is larger than 64 MiB: check that it is the right file, or split it")

// Read reads a file.
func Read(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close() //nolint:errcheck // The file is only read.
	return ReadAll(file)
}

// ReadAll reads a stream, such as standard input.
func ReadAll(in io.Reader) ([]byte, error) {
	content, err := io.ReadAll(io.LimitReader(in, MaxSize+1))
	if len(content) > MaxSize {
		return nil, errTooLarge
	}
	return content, err
}
