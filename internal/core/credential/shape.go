package credential

import (
	"bytes"
	"encoding/base64"
	"regexp"
	"unicode"
	"unicode/utf8"
)

// Shape is what a user's file looks like. It can explain why a value is found nowhere.
type Shape int

// The results of Search.Shape.
const (
	Plain Shape = iota
	// Base64: as `kubectl get secret -o jsonpath` prints a value.
	Base64
	// Quoted: as jq prints a value without -r.
	Quoted
	// Assignment: key=value, or key: value.
	Assignment
)

var (
	quoted     = regexp.MustCompile(`(?s)^(".*"|'.*')$`)
	assignment = regexp.MustCompile(`^(export )?[A-Za-z_][\w.-]*( *=[^=]|: )`)
)

// Shape says what the value that is searched for looks like.
func (s *Search) Shape() Shape { return s.shape }

func shapeOf(text []byte) Shape {
	switch {
	case quoted.Match(text):
		return Quoted
	case looksLikeBase64(text):
		return Base64
	case assignment.Match(text):
		return Assignment
	default:
		return Plain
	}
}

// looksLikeBase64 requires padding or a readable result, because any password of 16 letters and digits is valid base64.
func looksLikeBase64(text []byte) bool {
	decoded, err := base64.StdEncoding.AppendDecode(nil, text)
	if err != nil {
		return false
	}
	readable := utf8.Valid(decoded) && !bytes.ContainsFunc(withoutSpace(decoded), unicode.IsControl)
	return readable || bytes.HasSuffix(text, []byte("="))
}
