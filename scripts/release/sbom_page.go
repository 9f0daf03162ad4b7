package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
)

const (
	pageLock      = "scripts/noble/package-lock.json"
	pageLibraries = "internal/apps/webwallet/page/lib" // has their licence
	swaggerUI     = "internal/core/explorer/apireference/swagger-ui"
)

// pageComponents returns the npm packages that the program embeds in the browser wallet's page.
func (r *release) pageComponents() ([]component, error) {
	text, err := os.ReadFile(r.source(pageLock))
	if err != nil {
		return nil, err
	}
	var lock struct {
		Packages map[string]struct {
			Version string
			Dev     bool
		}
	}
	if err := json.Unmarshal(text, &lock); err != nil {
		return nil, fmt.Errorf("%s: %w", pageLock, err)
	}

	var all []component
	for _, dir := range slices.Sorted(maps.Keys(lock.Packages)) {
		name, installed := strings.CutPrefix(dir, "node_modules/")
		if !installed || lock.Packages[dir].Dev {
			continue
		}

		c := component{path: name, version: lock.Packages[dir].Version, npm: true}
		if err := c.readNotices([]string{r.source(pageLibraries)}); err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}

// swaggerComponent returns Swagger UI, which the program embeds in the API reference through a Go module.
func (r *release) swaggerComponent() (component, error) {
	version, err := os.ReadFile(r.source(swaggerUI + "/VERSION"))
	if err != nil {
		return component{}, err
	}

	c := component{path: "swagger-ui", version: strings.TrimSpace(string(version)), npm: true}
	err = c.readNotices([]string{r.source(swaggerUI)})
	return c, err
}
