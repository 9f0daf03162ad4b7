package upstream

import (
	"cmp"
	"encoding/json"
	"encoding/xml"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// This file parses folder listings in the two formats that upstreams use: WebDAV's XML and Solid's JSON-LD.

// propfind is the body of the request for a WebDAV listing.
const propfind = xml.Header +
	`<propfind xmlns="DAV:"><prop><resourcetype/><getcontentlength/><getlastmodified/></prop></propfind>`

// parseMultistatus parses the response to a PROPFIND (RFC 4918, section 9.1).
func parseMultistatus(r io.Reader) ([]entry, error) {
	var answer struct {
		XMLName   xml.Name `xml:"DAV: multistatus"`
		Responses []struct {
			Href  string `xml:"href"`
			Props []struct {
				Collection *struct{} `xml:"resourcetype>collection"`
				Length     string    `xml:"getcontentlength"`
				Modified   string    `xml:"getlastmodified"`
			} `xml:"propstat>prop"`
		} `xml:"response"`
	}
	if err := xml.NewDecoder(r).Decode(&answer); err != nil {
		return nil, err
	}

	var entries []entry
	for _, response := range answer.Responses {
		e := entry{Item: Item{Name: response.Href}}
		// The response also lists the properties that a resource lacks, with empty values.
		for _, prop := range response.Props {
			e.folder = e.folder || prop.Collection != nil
			if size, err := strconv.ParseInt(strings.TrimSpace(prop.Length), 10, 64); err == nil {
				e.Size = size
			}
			if modified, err := http.ParseTime(strings.TrimSpace(prop.Modified)); err == nil {
				e.Modified = modified
			}
		}
		entries = append(entries, e)
	}
	return entries, nil
}

// parseContainer parses a Solid container, which is Solid's folder listing, in JSON-LD (Solid Protocol, section 4.2). It is not a
// full JSON-LD processor, and does not fetch contexts. It recognises the properties ldp:contains, stat:size and dcterms:modified
// by the last word of their names, so "ldp:contains" and "http://www.w3.org/ns/ldp#contains" both match.
func parseContainer(r io.Reader) ([]entry, error) {
	var document any
	if err := json.NewDecoder(r).Decode(&document); err != nil {
		return nil, err
	}

	g := graph{items: map[string]Item{}}
	g.add(document)
	var entries []entry
	for _, id := range g.contained {
		item := g.items[id]
		item.Name = id
		entries = append(entries, entry{Item: item})
	}
	return entries, nil
}

// A graph collects what a JSON-LD document says about a container's children.
type graph struct {
	contained []string        // the @id of each child
	items     map[string]Item // keyed by @id. Several JSON objects may have the same @id.
}

// add collects the properties of one JSON-LD node, or of a list of nodes.
func (g *graph) add(nodes any) {
	for _, node := range asList(nodes) {
		object, _ := node.(map[string]any)
		id := literal(object)
		for key, values := range object {
			for _, value := range asList(values) {
				lastWord := key[strings.LastIndexAny(key, "#/:")+1:]
				g.addProperty(id, lastWord, value)
			}
		}
	}
}

func (g *graph) addProperty(id, property string, value any) {
	item := g.items[id]
	switch property {
	case "contains":
		g.contained = append(g.contained, literal(value))
		g.add(value)
	case "@graph":
		g.add(value)
	case "size":
		item.Size, _ = strconv.ParseInt(literal(value), 10, 64)
		g.items[id] = item
	case "modified":
		item.Modified, _ = time.Parse(time.RFC3339, literal(value))
		g.items[id] = item
	}
}

func asList(value any) []any {
	if list, ok := value.([]any); ok {
		return list
	}
	return []any{value}
}

// literal returns a JSON-LD value as a string, or the @id of a node.
func literal(value any) string {
	switch value := value.(type) {
	case string:
		return value
	case float64:
		return strconv.FormatFloat(value, 'f', -1, 64)
	case map[string]any:
		return cmp.Or(literal(value["@value"]), literal(value["@id"]), literal(value["id"]))
	}
	return ""
}
