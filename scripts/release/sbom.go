package main

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	cdx "github.com/CycloneDX/cyclonedx-go"
	"github.com/google/licensecheck"
)

// component is a Go module compiled into dcann, the Go standard library, or an npm package embedded in a web page.
type component struct {
	path, version string
	sum           string   // as in go.sum
	notices       []byte   // the texts of the component's licences and notices
	licences      []string // their SPDX identifiers
	npm           bool
}

var noticeName = regexp.MustCompile(`(?i)^(licen[sc]e|copying|notice|patents)([-._](apache|mit|bsd|md|txt|rst|libyaml|golang)[-.\w]*)?$`)

// components returns the components of dcann for a target. The first is this project.
func (r *release) components(t target) ([]component, error) {
	env, err := r.goCommand(t, "env", "GOVERSION", "GOROOT")
	if err != nil {
		return nil, err
	}
	goVersion, goRoot, _ := strings.Cut(strings.TrimSpace(env), "\n")

	listed, err := r.goCommand(t, "list", "-deps", "-f",
		"{{with .Module}}{{if not .Main}}{{.Path}}\t{{.Version}}\t{{.Sum}}\t{{.Dir}}\t{{$.Dir}}{{end}}{{end}}", "./cmd/dcann")
	if err != nil {
		return nil, err
	}

	// A package may have its own licence, in its directory or in any parent directory up to the module root.
	dirs := map[[3]string][]string{}
	modules := [][3]string{{strings.TrimPrefix(homepage, "https://"), r.version}, {"stdlib", goVersion}}
	dirs[modules[0]] = []string{r.source()}
	dirs[modules[1]] = []string{goRoot}
	for _, line := range slices.Sorted(strings.Lines(listed)) {
		fields := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		module := [3]string(fields)
		if dirs[module] == nil {
			modules = append(modules, module)
		}
		for dir := fields[4]; strings.HasPrefix(dir, fields[3]); dir = filepath.Dir(dir) {
			dirs[module] = append(dirs[module], dir)
		}
	}

	var all []component
	for _, m := range modules {
		c := component{path: m[0], version: m[1], sum: m[2]}
		if err := c.readNotices(slices.Compact(slices.Sorted(slices.Values(dirs[m])))); err != nil {
			return nil, err
		}
		all = append(all, c)
	}

	embedded, err := r.pageComponents()
	if err != nil {
		return nil, err
	}
	all = append(all, embedded...)

	swagger, err := r.swaggerComponent()
	if err != nil {
		return nil, err
	}
	return append(all, swagger), nil
}

func (c *component) readNotices(dirs []string) error {
	for _, dir := range dirs {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return err
		}
		for _, e := range entries {
			if e.IsDir() || !noticeName.MatchString(e.Name()) {
				continue
			}

			content, err := os.ReadFile(filepath.Join(dir, e.Name()))
			if err != nil {
				return err
			}
			if bytes.Contains(c.notices, content) {
				continue
			}

			c.notices = append(append(c.notices, content...), '\n')
			for _, found := range licensecheck.Scan(content).Match {
				if found.ID != "GooglePatentsFile" { // skip this patent grant, because it has no SPDX identifier
					c.licences = append(c.licences, found.ID)
				}
			}
		}
	}

	c.licences = slices.Compact(slices.Sorted(slices.Values(c.licences)))
	if len(c.licences) == 0 {
		return fmt.Errorf("found no known licence of %s in %s: it may not be passed on without one", c.path, dirs[0])
	}
	return nil
}

// noticeRule is the separator line above each component's licence.
var noticeRule = strings.Repeat("=", 79)

// notices returns the licences of all components as one text.
func notices(all []component) []byte {
	b := []byte("dcann is made of the following. The source of each is the Go module or npm package of that name and version.\n")
	for _, c := range all {
		b = fmt.Appendf(b, "\n%s\n%s %s (%s)\n\n%s", noticeRule, c.path, c.version, strings.Join(c.licences, ", "), c.notices)
	}
	return b
}

func (c component) entry() cdx.Component {
	url := "pkg:golang/" + c.path + "@" + strings.ReplaceAll(strings.TrimPrefix(c.version, "go"), "+", "%2B")
	if c.npm {
		url = "pkg:npm/" + strings.Replace(c.path, "@", "%40", 1) + "@" + c.version
	}

	var licences cdx.Licenses
	for _, id := range c.licences {
		licences = append(licences, cdx.LicenseChoice{License: &cdx.License{ID: id}})
	}
	e := cdx.Component{BOMRef: url, Type: cdx.ComponentTypeLibrary, Name: c.path, Version: c.version, PackageURL: url, Licenses: &licences}
	if c.sum != "" {
		e.Properties = &[]cdx.Property{{Name: "go.sum", Value: c.sum}}
	}
	return e
}

// sbom returns the program's software bill of materials, in CycloneDX format.
func (r *release) sbom(t target, program []byte, all []component) ([]byte, error) {
	self := all[0].entry()
	self.Type = cdx.ComponentTypeApplication
	self.Hashes = &[]cdx.Hash{{Algorithm: cdx.HashAlgoSHA256, Value: fmt.Sprintf("%x", sha256.Sum256(program))}}
	self.Properties = &[]cdx.Property{{Name: "GOOS", Value: t.os}, {Name: "GOARCH", Value: t.arch}, {Name: "commit", Value: r.commit}}

	var entries []cdx.Component
	var refs []string
	for _, c := range all[1:] {
		entries = append(entries, c.entry())
		refs = append(refs, c.entry().BOMRef)
	}

	bom := cdx.NewBOM()
	bom.Metadata = &cdx.Metadata{Timestamp: r.time.Format(time.RFC3339), Component: &self}
	bom.Components = &entries
	bom.Dependencies = &[]cdx.Dependency{{Ref: self.BOMRef, Dependencies: &refs}}

	var b bytes.Buffer
	err := cdx.NewBOMEncoder(&b, cdx.BOMFileFormatJSON).SetPretty(true).EncodeVersion(bom, cdx.SpecVersion1_6)
	return b.Bytes(), err
}
