package api

import (
	"bytes"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/dcann/dcann/apps/connector/recordtext"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/company"
)

// SkippedLinesTrailer is the HTTP trailer of a record stream. It counts the lines that were skipped because they do not
// match the shape.
const SkippedLinesTrailer = "Dcann-Bad-Lines"

func (c *call) shape() (shape.Shape, error) {
	sh, ok := shape.Find(c.r.PathValue("shape"))
	if !ok {
		var names []string
		for _, sh := range shape.All() {
			names = append(names, sh.Name)
		}
		return sh, grant.Errorf(vault.Invalid, "shape %.40q: expected one of %s", c.r.PathValue("shape"), strings.Join(names, ", "))
	}
	return sh, nil
}

// hasMonths reports whether a scope can cover dated records. The scope's Since field applies only to such records.
func hasMonths(s grant.Ask) bool {
	return len(s.Class) > 0 && len(s.Shapes) == 0 || slices.ContainsFunc(s.Shapes, func(name string) bool {
		sh, _ := shape.Find(name)
		return sh.Dated
	})
}

// recordFormat returns the media type that the request asks for, and a function that writes records in that format.
func (c *call) recordFormat(sh shape.Shape) (mediaType string, write func(*company.RecordFile) error, _ error) {
	switch format := c.query.Get("format"); {
	case format == "csv", format == "" && strings.HasPrefix(c.r.Header.Get("Accept"), "text/csv"):
		return "text/csv; charset=utf-8", recordtext.NewCSVWriter(c, sh, false), nil
	case format == "ndjson", format == "":
		return wire.TypeNDJSON, recordtext.NewNDJSONWriter(c), nil
	}
	return "", nil, grant.Errorf(vault.Invalid, "the query parameter 'format' is invalid: expected ndjson or csv")
}

func getRecords(c *call) error {
	sh, err := c.shape()
	if err != nil {
		return err
	}
	mediaType, write, err := c.recordFormat(sh)
	if err != nil {
		return err
	}
	months := company.Months{From: c.query.Get("from"), To: c.query.Get("to")}
	if err := months.Check(); err != nil {
		return err
	}

	customer, err := c.customer("from", "to", "format", "permission")
	if err != nil {
		return err
	}
	usable, err := c.access(customer, 1, "read the shape "+sh.Name, toRecords(grant.Read, sh))
	if err != nil {
		return err
	}

	c.w.Header().Set("Content-Type", mediaType)
	c.w.Header().Set("Trailer", SkippedLinesTrailer)
	if sh.Dated {
		months.From = max(months.From, usable[0].since())
	}

	bad := 0
	err = c.withRetries(c.ctx(), func() error {
		bad = 0
		if months.To != "" && months.From > months.To {
			return nil
		}
		for f, err := range usable[0].access.Records(c.ctx(), sh.Name, months) {
			if err != nil {
				return err
			}
			c.progress()
			bad += f.Bad
			if write(f) != nil {
				return context.Canceled // the application has disconnected
			}
		}
		return nil
	})

	switch {
	case err == nil:
		err = write(&company.RecordFile{}) // write the CSV header even if there are no rows
		_, _ = c.Write(nil)                // send the headers first, so that SkippedLinesTrailer goes in the trailer
		c.w.Header().Set(SkippedLinesTrailer, strconv.Itoa(bad))
	case c.begun:
		fmt.Fprintf(c, "%s%s}\n", StreamErrorLinePrefix, c.problem(err).text())
	default:
		c.w.Header().Del("Trailer")
	}
	return err
}

func appendRecords(c *call) error {
	sh, err := c.shape()
	if err != nil {
		return err
	}
	customer, err := c.customer("permission")
	if err != nil {
		return err
	}

	return c.once(func(ctx context.Context, t *attempt) (appendResponse, error) {
		records, first, err := parseRecords(sh, t.body)
		if err != nil {
			return appendResponse{}, err
		}

		usable, err := c.access(customer, 1, "append the shape "+sh.Name, toRecords(grant.Append, sh))
		if err != nil {
			return appendResponse{}, err
		}
		a := usable[0]
		answer := appendResponse{Permission: a.ID}
		if first < a.since() {
			return answer, grant.Errorf(grant.OutsideGrant,
				"a record is dated %s, but the permission covers only records from %s onwards",
				first, a.since())
		}

		if err := c.checkProvider(ctx, a); err != nil {
			return answer, err
		}

		for _, month := range records { // a retry is safe, because readers deduplicate signed lines
			err := c.withRetries(ctx, func() error {
				stored, err := a.access.AppendRecords(ctx, sh.Name, month...)
				t.sent(err)
				if err == nil {
					answer.Files = append(answer.Files, stored[0].File)
				}
				return err
			})
			if err != nil {
				return answer, err
			}
		}
		return answer, nil
	})
}

// parseRecords parses a sequence or an array of JSON objects. It returns them grouped by month, oldest first. It also returns the
// earliest month. It fails unless every object matches the shape.
func parseRecords(sh shape.Shape, body []byte) (months [][][]byte, first string, _ error) {
	body = bytes.TrimSpace(bytes.TrimPrefix(body, []byte("\ufeff")))
	var values []jsontext.Value
	if bytes.HasPrefix(body, []byte("[")) {
		if err := json.Unmarshal(body, &values); err != nil {
			return nil, "", grant.Errorf(vault.Invalid, "expected an array of JSON objects: %v", err)
		}
	} else {
		for d := jsontext.NewDecoder(bytes.NewReader(body)); d.InputOffset() < int64(len(body)); {
			value, err := d.ReadValue()
			if err != nil {
				return nil, "", grant.Errorf(vault.Invalid, "record %d: expected a JSON object: %v", len(values)+1, err)
			}
			values = append(values, value.Clone())
		}
	}

	byMonth := map[string][][]byte{}
	var names []string
	for i, value := range values {
		_ = value.Compact() // cannot fail: the value was parsed above
		month, err := sh.Month(value)
		if err != nil {
			return nil, "", grant.Errorf(vault.Invalid, "record %d: %v. Nothing was appended", i+1, err)
		}
		if byMonth[month] == nil {
			names = append(names, month)
		}
		byMonth[month] = append(byMonth[month], value)
	}
	if names == nil {
		return nil, "", grant.Errorf(vault.Invalid, "the body has no records: expected one JSON object on each line")
	}

	slices.Sort(names)
	for _, name := range names {
		months = append(months, byMonth[name])
	}
	return months, names[0], nil
}
