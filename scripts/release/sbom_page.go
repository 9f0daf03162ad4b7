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
	pageLock  = "scripts/noble/package-lock.json"
	swaggerUI = "resolver/explorer/apireference/swagger-ui"
)

// bundleDirs are the directories where scripts/noble/bundle.sh writes the bundles and their packages' licences.
var bundleDirs = []string{"apps/webwallet/page/lib", "registry/client/js/lib"}

// pageComponents returns the npm packages that the program embeds in the browser wallet's page and the JavaScript client.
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

		licenceDir, err := r.bundleLicenceDir(name)
		if err != nil {
			return nil, err
		}
		c := component{path: name, version: lock.Packages[dir].Version, npm: true}
		if err := c.readNotices([]string{licenceDir}); err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}

// bundleLicenceDir returns the directory with the licence of a bundled npm package.
func (r *release) bundleLicenceDir(name string) (string, error) {
	for _, bundles := range bundleDirs {
		dir := r.source(bundles, "licences", strings.TrimPrefix(name, "@"))
		if _, err := os.Stat(dir); err == nil {
			return dir, nil
		}
	}
	return "", fmt.Errorf("found no licence of %s, which %s lists: add the package to scripts/noble/bundle.sh", name, pageLock)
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
