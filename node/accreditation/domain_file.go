package accreditation

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/names"
)

// maxContact is the maximum length of a contact, in bytes.
const maxContact = 254

// domainFile is the content of the file at DomainFilePath.
type domainFile struct {
	listed  map[registry.ID]bool
	contact string
	// The field "wrong" is the number of the first line that is neither an identifier nor a contact. It is 0 if there is no such
	// line.
	wrong int
}

// parseDomainFile accepts an identifier only if it is alone on its line, apart from a comment. It rejects HTML, because many web
// pages show text that strangers have written.
func parseDomainFile(saved []byte) (domainFile, error) {
	f := domainFile{listed: map[registry.ID]bool{}}
	text, err := input.DecodeText(saved, "the file")
	if err != nil {
		return f, err
	}
	if bytes.HasPrefix(bytes.TrimSpace(text), []byte("<")) && !bytes.HasPrefix(bytes.TrimSpace(text), []byte("<did:")) {
		return f, errors.New("the host has answered with a web page: " +
			"expected a text file with the organisation's identifier on a line")
	}

	for i, line := range strings.Split(string(text), "\n") {
		line, _, _ = strings.Cut(line, "#")
		if strings.TrimSpace(line) == "" {
			continue
		}

		field, value, _ := strings.Cut(line, ":")
		value = strings.TrimPrefix(input.TrimSpaceAndQuotes(value), "mailto:")
		isContact := strings.EqualFold(input.TrimSpaceAndQuotes(field), "contact")
		if isContact && len(value) <= maxContact && utf8.ValidString(value) && names.CheckVisibleText(value) == nil {
			f.contact = cmp.Or(f.contact, strings.Clone(value)) // cloned, so that the result does not keep the whole file in memory
		} else if id, err := input.ParseID(line); err == nil {
			f.listed[id] = true
		} else {
			f.wrong = cmp.Or(f.wrong, i+1)
		}
	}
	return f, nil
}

// check returns the result for one organisation. The argument "unread" is the error from reading the file, or nil.
func (f domainFile) check(id registry.ID, url string, unread error) DomainCheck {
	c := DomainCheck{Result: DomainNotConfirmed, Detail: url + " does not confirm it: "}
	switch {
	case unread != nil:
		if errors.Is(unread, registry.Unavailable) {
			c.Result = DomainUnreachable
		}
		c.Detail += fmt.Sprintf("%.500s", unread)
	case f.listed[id]:
		c = DomainCheck{Result: DomainConfirmed, Contact: f.contact}
		if f.contact == "" && f.wrong > 0 {
			c.ContactDetail = fmt.Sprintf(`line %d of %s could not be read: expected an identifier, or "contact:" and an address`, f.wrong, url)
		}
	default:
		c.Detail += fmt.Sprintf("the file does not list %s: it has %s", id,
			text.CountWithNoun(len(f.listed), "other identifier", "other identifiers"))
		if f.wrong > 0 {
			c.Detail += fmt.Sprintf(", and line %d is not one identifier alone", f.wrong)
		}
	}
	return c
}
