package main

import (
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The page at GET / must have exactly three links, and each must work. This needs a whole node, since package api alone has no
// explorer.
func TestIndexPageOfANode(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		get := func(path string) string {
			t.Helper()
			res, err := http.Get(address + "/" + path)
			if err != nil {
				t.Fatal(err)
			}
			defer res.Body.Close()
			body, err := io.ReadAll(res.Body)
			if err != nil || res.StatusCode != http.StatusOK {
				t.Fatalf("/%s: %s, %v: %s: expected status 200", path, res.Status, err, body)
			}
			return string(body)
		}

		var links []string
		for _, match := range regexp.MustCompile(`href="([^"]*)"`).FindAllStringSubmatch(get(""), -1) {
			links = append(links, match[1])
			if strings.TrimSpace(get(match[1])) == "" {
				t.Errorf("%s is empty", match[1])
			}
		}

		if want := []string{"explorer/", "openapi.yaml", ".well-known/dcann-registry"}; !slices.Equal(links, want) {
			t.Errorf("the links are %q, expected %q", links, want)
		}
	})
}
