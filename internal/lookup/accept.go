package lookup

import (
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/dcann/dcann/registry/wire"
)

// This file implements content negotiation: it parses the headers Accept and Accept-Encoding, and picks a media type or a
// content coding.

// acceptElement is one comma-separated element of an Accept or Accept-Encoding header (RFC 9110, sections 12.4 and 12.5).
type acceptElement struct {
	name      string // in lower case
	hasParams bool   // true if the element has parameters other than q, such as a profile
	quality   float64
	position  int // position in the header
}

// acceptElements parses a header, which may have several lines.
func acceptElements(header []string) iter.Seq[acceptElement] {
	return func(yield func(acceptElement) bool) {
		position := 0
		for _, line := range header {
			for element := range splitQuoted(line, ',') {
				w := parseAcceptElement(element, position)
				position++
				if w.name != "" && !yield(w) {
					return
				}
			}
		}
	}
}

func parseAcceptElement(element string, position int) acceptElement {
	w := acceptElement{quality: 1, position: position}
	for part := range splitQuoted(element, ';') {
		name, value, _ := strings.Cut(part, "=")
		switch {
		case w.name == "":
			w.name = strings.ToLower(part)
		case strings.EqualFold(name, "q"):
			w.quality = qualityOf(value)
		default:
			w.hasParams = true
		}
	}
	return w
}

// splitQuoted yields the parts of s between separators, without the spaces around them. It ignores separators
// in quoted strings.
func splitQuoted(s string, separator byte) iter.Seq[string] {
	return func(yield func(string) bool) {
		start := 0
		quoted := false
		for i := 0; i < len(s); i++ {
			switch {
			case s[i] == '\\' && quoted:
				i++
			case s[i] == '"':
				quoted = !quoted
			case s[i] == separator && !quoted:
				if !yield(strings.Trim(s[start:i], " \t")) {
					return
				}
				start = i + 1
			}
		}
		yield(strings.Trim(s[start:], " \t"))
	}
}

// qualityOf parses a q parameter's value. It returns 1 for anything but a number between 0 and 1.
func qualityOf(value string) float64 {
	if q, err := strconv.ParseFloat(value, 64); err == nil && q >= 0 && q <= 1 {
		return q
	}
	return 1
}

// The method specificity ranks how closely w matches a media type, from 0 (no match) to 4 (exact match).
//
// The registry's media types have no parameters. An element such as "application/did;profile=x" still matches the plain type,
// with a lower rank. With "q=0" added, it does not match, because the client then rejects only the variant with that profile.
func (w *acceptElement) specificity(mediaType string) int {
	major, _, _ := strings.Cut(mediaType, "/")
	switch {
	case w.name == mediaType && !w.hasParams:
		return 4
	case w.name == mediaType && w.quality > 0:
		return 3
	case w.name == major+"/*":
		return 2
	case w.name == "*/*", w.name == "*": // some third-party clients send a bare "*"
		return 1
	}
	return 0
}

// mediaMatch is the element of an Accept header that matches a media type most specifically.
type mediaMatch struct {
	acceptElement
	rank int // the element's specificity; 0 if no element matches
}

// The method beats reports whether m is a better match than other. It compares quality, then specificity, then position in the
// header.
func (m mediaMatch) beats(other mediaMatch) bool {
	if m.quality != other.quality {
		return m.quality > other.quality
	}
	if m.rank != other.rank {
		return m.rank > other.rank
	}
	return m.position < other.position
}

// preferred returns the index in offers of the media type that an Accept header prefers. In a tie, the earlier offer wins.
// ok is false if no offer is acceptable. An empty header accepts the first offer.
func preferred(header []string, offers ...string) (best int, ok bool) {
	var top mediaMatch
	empty := true
	for i, offer := range offers {
		var match mediaMatch
		for w := range acceptElements(header) {
			empty = false
			if rank := w.specificity(offer); rank > match.rank {
				match = mediaMatch{w, rank}
			}
		}

		if match.quality > 0 && (!ok || match.beats(top)) {
			best = i
			top = match
			ok = true
		}
	}
	return best, ok || empty
}

// PrefersServerSentEvents reports whether an Accept header prefers server-sent events to NDJSON.
func PrefersServerSentEvents(acceptHeader []string) bool {
	best, ok := preferred(acceptHeader, wire.TypeNDJSON, wire.TypeEventStream)
	return ok && best == 1
}

// codingOf returns the content coding that an Accept-Encoding header prefers: zstd, gzip, or "" for none. It ignores the wildcard
// "*". In a tie zstd wins, because it is cheaper. If the header accepts nothing that we offer, the response is sent uncompressed
// anyway (RFC 9110, section 12.4.1).
func codingOf(header []string) string {
	var zstd, gzip, identity float64
	for w := range acceptElements(header) {
		switch w.name {
		case "zstd":
			zstd = w.quality
		case "gzip", "x-gzip":
			gzip = w.quality
		case "identity":
			identity = w.quality
		}
	}

	switch {
	case zstd > 0 && zstd >= gzip && zstd >= identity:
		return "zstd"
	case gzip > 0 && gzip >= identity:
		return "gzip"
	}
	return ""
}

// quickAccept is the fast path of negotiate, which picks the representation (media type) of a resolved DID. It handles what
// nearly all clients send: no Accept header, "*/*", or one exact type. It returns false for any other header.
func quickAccept(header []string) (representation, bool) {
	if len(header) == 0 {
		return asResolution, true
	}
	if len(header) > 1 {
		return 0, false
	}

	switch header[0] {
	case "", "*/*", wire.TypeResolution:
		return asResolution, true
	case wire.TypeDID:
		return asDID, true
	case wire.TypeDIDJSON:
		return asDIDJSON, true
	case wire.TypeDIDLD:
		return asDIDLD, true
	case wire.TypeDereferenced:
		return asDereferenced, true
	}
	return 0, false
}

// negotiate returns the representation in offers that an Accept header prefers. A client that accepts anything gets the first
// offer. If no offer is acceptable, negotiate returns the first offer and false.
//
// In drafts of DID Resolution, a result had the type application/ld+json with the profile https://w3id.org/did-resolution. Some
// clients (the Universal Resolver's front end, Veramo) still request that type, but can parse a response with any JSON type. They
// get the resolution result with its current media type.
func negotiate(header []string, offers ...representation) (best representation, ok bool) {
	types := make([]string, len(offers), len(offers)+1)
	for i, as := range offers {
		types[i] = representations[as].contentType[0]
	}
	resolution := slices.Index(offers, asResolution)
	if resolution >= 0 {
		types = append(types, wire.TypeJSONLD)
	}

	i, ok := preferred(header, types...)
	if i == len(offers) { // the client prefers application/ld+json, which was appended to the offers above
		i = resolution
	}
	return offers[i], ok
}
