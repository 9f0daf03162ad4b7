package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"regexp"
	"strings"
)

var (
	semanticVersion = regexp.MustCompile(`^v(\d+\.\d+\.\d+)(?:-([0-9A-Za-z.-]+))?$`)
	pseudoSuffix    = regexp.MustCompile(`^(.*?)\.?(?:0\.)?(\d{14})-([0-9a-f]{12})$`)
	candidate       = regexp.MustCompile(`^(alpha|beta|rc)\.?(\d+)$`)
	words           = regexp.MustCompile(`[0-9a-z]+`)

	phases = map[string]string{"alpha": "a", "beta": "b", "rc": "rc"}
)

// pythonVersion converts a Go module version to PEP 440. Releases, release candidates and pseudo-versions sort as in Go.
func pythonVersion(version string) (string, error) {
	parts := semanticVersion.FindStringSubmatch(version)
	if parts == nil {
		return "", fmt.Errorf("the version is %q: expected one such as v1.2.3 or v1.2.3-rc.1", version)
	}
	release := parts[1]
	prerelease := parts[2]

	var snapshot string
	if pseudo := pseudoSuffix.FindStringSubmatch(prerelease); pseudo != nil {
		prerelease = pseudo[1]
		snapshot = ".dev" + pseudo[2] + "+g" + pseudo[3]
	}

	phase := candidate.FindStringSubmatch(prerelease)
	switch {
	case prerelease == "":
		return release + snapshot, nil
	case phase == nil: // any other pre-release; PEP 440 allows free text only after the "+"
		return release + ".dev0+" + strings.Join(words.FindAllString(strings.ToLower(parts[2]), -1), "."), nil
	case snapshot == "":
		return release + phases[phase[1]] + phase[2], nil
	}
	return release + phases[phase[1]] + phase[2] + ".post0" + snapshot, nil
}

// coreMetadata returns the wheel's METADATA file, built from pyproject.toml and the README.
func coreMetadata(checkout fs.FS, version string) ([]byte, error) {
	project, err := fs.ReadFile(checkout, packageDir+"pyproject.toml")
	if err != nil {
		return nil, err
	}
	readme, err := fs.ReadFile(checkout, packageDir+"README.md")
	if err != nil {
		return nil, err
	}

	var b bytes.Buffer
	fmt.Fprintf(&b, "Metadata-Version: 2.1\nName: dcann\nVersion: %s\n", version)
	for _, field := range []struct{ key, header string }{
		{"description", "Summary"},
		{"classifiers", "Classifier"},
		{"requires-python", "Requires-Python"},
		{"dependencies", "Requires-Dist"},
	} {
		values, err := setting(string(project), field.key)
		if err != nil {
			return nil, err
		}
		for _, value := range values {
			fmt.Fprintf(&b, "%s: %s\n", field.header, value)
		}
	}
	fmt.Fprintf(&b, "Description-Content-Type: text/markdown\n\n%s", readme)
	return b.Bytes(), nil
}

// setting returns the string or strings assigned to key in pyproject.toml. The assignment must be on one line.
func setting(project, key string) ([]string, error) {
	_, rest, found := strings.Cut(project, "\n"+key+" = ")
	value, _, _ := strings.Cut(rest, "\n")
	if !strings.HasPrefix(value, "[") {
		value = "[" + value + "]"
	}

	var values []string
	if !found || json.Unmarshal([]byte(value), &values) != nil {
		return nil, fmt.Errorf("pyproject.toml: expected %s on one line, with a string or an array of strings", key)
	}
	return values, nil
}
