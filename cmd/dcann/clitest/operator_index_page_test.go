package clitest

import (
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The test needs a whole node, because the page links to the explorer, which package api alone does not serve.
func TestNodeServesIndexPageWithWorkingLinks(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		newPerson(t, address).mustRun("trust", "--retry", "2m") // waits for the first checkpoint
		expectIndexLinks(t, address, "explorer/style.css", "explorer/home.js", "explorer/", "docs/", "openapi.yaml",
			".well-known/dcann-registry", "explorer/log?country=xz")
		for _, want := range []string{"DCANN registry for XZ", ">leader<", ">Ready", "s ago"} {
			browse(t, address+"/", nil, http.StatusOK, want)
		}
	})
}

func TestResolverServesIndexPageWithWorkingLinks(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		node, _ := devNode(t)
		p := newPerson(t, node)
		trust := p.writeFile("trust.txt", p.mustRun("trust", "--retry", "2m")+"\n")

		address := freeAddress(t)
		resolver := startCommand(t, nil, "resolver", "--trust", trust, "--registry", node, "--data", p.file("data"),
			"--listen", address, "--min-free", "1MiB")
		defer resolver.SignalAndWait(os.Interrupt)
		p.mustRun("health", "--retry", "2m", "http://"+address)
		expectIndexLinks(t, "http://"+address, "explorer/style.css", "explorer/home.js", "explorer/", "docs/", "openapi.yaml",
			"explorer/log?country=xz")
	})
}

func expectIndexLinks(t *testing.T, address string, want ...string) {
	t.Helper()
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
	for _, match := range regexp.MustCompile(`(?:href|src)="([^":]*)"`).FindAllStringSubmatch(get(""), -1) {
		links = append(links, match[1])
		if strings.TrimSpace(get(match[1])) == "" {
			t.Errorf("%s is empty", match[1])
		}
	}

	if !slices.Equal(links, want) {
		t.Errorf("the links are %q, expected %q", links, want)
	}
}
