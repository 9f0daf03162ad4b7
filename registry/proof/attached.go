package proof

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"

	"github.com/dcann/dcann/registry"
)

// MaxAttached is the maximum size of a statement with its bundle, in bytes.
const MaxAttached = 2 * registry.MaxMovingBytes

// The type attached holds a statement together with its supporting bundle. The bundle comes from another country.
type attached struct {
	Statement string           `json:"statement"` // compact JWS
	Bundle    []jsontext.Value `json:"bundle"`    // the bundle's pages
}

// Attach encodes a statement and its supporting bundle as a JSON request body for a registry.
// bundlePages holds one page per line.
func Attach(statement string, bundlePages []byte) []byte {
	return fmt.Appendf(nil, `{"statement":%q,"bundle":[%s]}`, statement,
		bytes.ReplaceAll(bytes.TrimSpace(bundlePages), []byte("\n"), []byte(",")))
}

// Detach parses the output of Attach, without verifying it. The error's kind is TooLarge or Invalid.
func Detach(requestBody []byte) (statement []byte, b *Bundle, err error) {
	if len(requestBody) > MaxAttached {
		return nil, nil, registry.Errorf(registry.TooLarge,
			"the statement and its proof bundle have %d bytes: expected at most %d",
			len(requestBody), MaxAttached)
	}

	var a attached
	var pages []byte
	each := json.UnmarshalFunc(func(page []byte, _ *jsontext.Value) error { // stops as soon as there are too many pages
		pages = append(pages, page...)
		pages = append(pages, '\n')
		if len(a.Bundle) > MaxPages {
			return errors.New("too many pages")
		}
		return nil
	})
	if err := json.Unmarshal(requestBody, &a, json.RejectUnknownMembers(true), json.WithUnmarshalers(each)); err != nil {
		return nil, nil, bad(`expected {"statement":"<JWS>","bundle":[<page>,…]}, with at most %d pages`, MaxPages)
	}

	if b, err = ParsePages(pages); err != nil {
		return nil, nil, bad("%v", err)
	}
	return []byte(a.Statement), b, nil
}
