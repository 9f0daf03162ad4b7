package shape

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
)

// MaxLine is the maximum length of a line in bytes, excluding the line ending.
const MaxLine = 64 << 10

var errTooLong = fmt.Errorf("the line is longer than %d bytes: expected one record on each line", MaxLine)

// schema is a compiled JSON Schema, along with the fields that error messages and Members use.
type schema struct {
	Title       string             `json:"title"`
	Description string             `json:"description"` // the expected form of the value, if the schema describes a member
	Properties  map[string]*schema `json:"properties"`
	Required    []string           `json:"required"`
	Examples    []json.RawMessage  `json:"examples"`
	validator   *jsonschema.Schema
}

// The function compiled returns the schemas, keyed by shape name. It panics on error, because the schemas are embedded at build
// time.
var compiled = sync.OnceValue(func() map[string]schema {
	byName := map[string]schema{}
	compiler := jsonschema.NewCompiler()
	for _, s := range all {
		var c schema
		id := "urn:dcann:shape:" + s.Name
		document, err := jsonschema.UnmarshalJSON(bytes.NewReader(s.Schema()))
		if err := errors.Join(err, json.Unmarshal(s.Schema(), &c), compiler.AddResource(id, document)); err != nil {
			panic(err)
		}
		c.validator = compiler.MustCompile(id)
		byName[s.Name] = c
	}
	return byName
})

// Check returns nil if recordJSON is a valid record. Otherwise the error names the invalid member and its expected form. The
// error never quotes the record's content.
func (s Shape) Check(recordJSON []byte) error {
	_, err := s.Month(recordJSON)
	return err
}

// Month validates a record as Check does, and returns its month, such as "2026-03". The month is empty unless s.Dated is set.
func (s Shape) Month(recordJSON []byte) (string, error) {
	record, err := decode(recordJSON)
	if err != nil {
		return "", err
	}
	return s.validate(record)
}

func (s Shape) validate(record map[string]any) (month string, _ error) {
	c, ok := compiled()[s.Name]
	if !ok {
		return "", fmt.Errorf("the shape %.40q is unknown", s.Name)
	}
	err := c.validator.Validate(record)
	if invalid, ok := errors.AsType[*jsonschema.ValidationError](err); ok {
		// The validator lists the violations in random order. Report the first in sort order, so that the error is deterministic.
		err = errors.New(slices.Min(c.reasons(invalid)))
	}
	if date, ok := record[s.date].(string); ok && s.Dated && err == nil {
		month = date[:len("2026-03")]
	}
	return month, err
}

// The method reasons returns a message for each violation in the error tree e.
func (c *schema) reasons(e *jsonschema.ValidationError) (all []string) {
	switch k := e.ErrorKind.(type) {
	case *kind.Schema, *kind.Group:
		for _, cause := range e.Causes {
			all = append(all, c.reasons(cause)...)
		}
		return all
	case *kind.Required:
		return []string{strings.Join(append(slices.Clip(e.InstanceLocation), k.Missing[0]), ".") + " is missing"}
	}
	for _, member := range e.InstanceLocation {
		c = c.Properties[member]
	}
	return []string{strings.Join(e.InstanceLocation, ".") + ": expected " + c.Description}
}

// decode parses a line as JavaScript does, so that the Go and JavaScript clients agree on each record.
func decode(line []byte) (map[string]any, error) {
	line = bytes.TrimSuffix(line, []byte("\n"))
	line = bytes.TrimSuffix(line, []byte("\r"))
	switch {
	case len(line) > MaxLine:
		return nil, errTooLong
	case !utf8.Valid(line):
		return nil, errors.New("the line is not UTF-8: save the file as UTF-8")
	}

	var record map[string]any
	d := json.NewDecoder(bytes.NewReader(line))
	d.UseNumber()
	err := d.Decode(&record)
	if _, end := d.Token(); err != nil || record == nil || end != io.EOF {
		return nil, errors.New("the line must hold exactly one complete JSON object")
	}

	for member, value := range record {
		if n, ok := value.(json.Number); ok { // convert to float64, or the validator would compute every digit of 1e999999
			f, _ := n.Float64()
			record[member] = max(-math.MaxFloat64, min(f, math.MaxFloat64))
		}
	}
	return record, nil
}
