package registry

import "github.com/dcann/dcann/registry/jws"

// Nearly all operations are of passports, and are written as encodeJSON writes them: members in the order of the
// design, no white space, no escapes. Every node decodes each of them, so this file reads that one form several times
// faster than jws.DecodeJSON. It refuses nothing: any other text is left to jws.DecodeJSON, which defines what is
// valid. FuzzUsualForm checks that both give the same values.

// usualPayload reads the payload of a create or an update of a passport. ok is false for any other text.
func usualPayload(text []byte) (p payloadJSON, ok bool) {
	r := &usualReader{text: text}
	p.V = 1
	p.Act = Act(r.stringAfter(`{"v":1,"act":`))
	if r.takes(`,"country":`) {
		p.Country = new(r.string())
	} else {
		p.ID = new(r.stringAfter(`,"id":`))
		p.Prev = new(r.stringAfter(`,"prev":`))
	}
	p.Seq = new(uint64(r.numberAfter(`,"seq":`)))
	p.Iat = r.numberAfter(`,"iat":`)

	r.expect(`,"record"`)
	record := &signedRecord{from: int64(r.at)}
	record.Kind = RecordKind(r.stringAfter(`:{"kind":`))
	r.expect(`,"rotation":`)
	record.Rotation = usualStrings[jws.Multikey](r)
	r.expect(`,"keys":`)
	record.Keys = usualList(r, 2, func() keyJSON {
		k := keyJSON{ID: r.stringAfter(`{"id":`), Key: jws.Multikey(r.stringAfter(`,"key":`))}
		r.expect(`,"use":`)
		k.Use = usualStrings[Use](r)
		r.expect(`}`)
		return k
	})

	r.expect(`,"strands":`)
	record.Strands = usualList(r, 8, func() Digest {
		d := Digest(r.stringAfter(`{"` + digestMember + `":`))
		r.expect(`}`)
		return d
	})
	r.expect(`}`)
	record.to = int64(r.at)
	p.Record = record

	if !r.endsWith(`}`) {
		return payloadJSON{}, false
	}
	return p, true
}

// usualDisclosure reads [salt, strand]. ok is false for a text of any other form.
func usualDisclosure(text []byte) (d disclosureJSON, ok bool) {
	r := &usualReader{text: text}
	d.salt = r.stringAfter(`[`)
	d.strand = Strand{
		ID: r.stringAfter(`,{"id":`), Provider: ID(r.stringAfter(`,"provider":`)), Path: r.stringAfter(`,"path":`),
		Visibility: Visibility(r.stringAfter(`,"visibility":`)),
	}

	if r.takes(`,"class":`) {
		d.strand.Class = usualStrings[string](r)
	}
	if r.takes(`,"tags":`) {
		d.strand.Tags = usualStrings[string](r)
	}

	if !r.endsWith(`}]`) {
		return disclosureJSON{}, false
	}
	return d, true
}

// usualReader reads a text from its start. Once the text has differed from what was expected, it reads nothing more.
type usualReader struct {
	text    []byte
	at      int
	differs bool
}

// takes reads s, if it comes next.
func (r *usualReader) takes(s string) bool {
	if r.differs || len(r.text)-r.at < len(s) || string(r.text[r.at:r.at+len(s)]) != s {
		return false
	}
	r.at += len(s)
	return true
}

func (r *usualReader) expect(s string) { r.differs = !r.takes(s) }

func (r *usualReader) endsWith(s string) bool { return r.takes(s) && r.at == len(r.text) }

// string reads a string of printable ASCII without escapes.
func (r *usualReader) string() string {
	r.expect(`"`)
	if r.differs {
		return ""
	}

	rest := r.text[r.at:]
	for n, c := range rest {
		if c == '"' {
			r.at += n + 1
			return string(rest[:n])
		}
		if c < ' ' || c > '~' || c == '\\' {
			break
		}
	}
	r.differs = true
	return ""
}

func (r *usualReader) stringAfter(s string) string {
	r.expect(s)
	return r.string()
}

// numberAfter reads s, and then up to 18 digits without a leading zero.
func (r *usualReader) numberAfter(s string) (n int64) {
	r.expect(s)
	if r.differs || r.takes("0") {
		return 0
	}
	from := r.at
	for ; r.at < min(len(r.text), from+18) && '0' <= r.text[r.at] && r.text[r.at] <= '9'; r.at++ {
		n = 10*n + int64(r.text[r.at]-'0')
	}
	r.differs = r.at == from
	return n
}

// usualList reads an array, which mostly has at most size elements.
func usualList[T any](r *usualReader, size int, element func() T) []T {
	list := make([]T, 0, size)
	r.expect(`[`)
	for !r.differs && !r.takes(`]`) {
		if len(list) > 0 {
			r.expect(`,`)
		}
		list = append(list, element())
	}
	return list
}

func usualStrings[T ~string](r *usualReader) []T {
	return usualList(r, 2, func() T { return T(r.string()) })
}
