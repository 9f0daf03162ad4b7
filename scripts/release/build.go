package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"
)

func output(c *exec.Cmd) (string, error) {
	var said bytes.Buffer
	c.Stderr = &said
	printed, err := c.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", c, err, &said)
	}
	return string(printed), nil
}

// The function ask runs dcann with an empty environment, so that this machine's settings cannot affect the output.
func ask(program string, args ...string) (string, error) {
	c := exec.Command(program, args...)
	c.Env = []string{}
	return output(c)
}

// The method identify sets the release's commit, time and version. An untagged commit gets a pseudo-version, which sorts by time.
func (r *release) identify(repository string) error {
	git := func(args ...string) (string, error) {
		return output(exec.Command("git", append([]string{"-C", repository}, args...)...))
	}

	head, err := git("log", "-1", "--no-show-signature", "--format=%H %ct")
	if err != nil {
		return err
	}
	var seconds int64
	if _, err := fmt.Sscan(head, &r.commit, &seconds); err != nil {
		return fmt.Errorf("git log prints %q: %w", head, err)
	}
	r.time = time.Unix(seconds, 0).UTC()

	if r.version != "" {
		if !isVersion(r.version) {
			return fmt.Errorf("--version is %q: expected one such as v1.2.3 or v1.2.3-rc.1", r.version)
		}
		return nil
	}

	own, err := git("tag", "--points-at", "HEAD")
	r.version = highest(own)
	if r.version != "" || err != nil {
		return err
	}

	earlier, err := git("tag", "--merged", "HEAD")
	r.version = module.PseudoVersion("", highest(earlier), r.time, r.commit[:12])
	return err
}

// libraryVersion returns the version of the npm tarball and the wheel. For an untagged commit, the result is a pre-release of the
// version in package.json. The commit's pseudo-version is unsuitable, because it may begin with v0.0.0 and so sort below every
// installed release.
func (r *release) libraryVersion() (string, error) {
	if !module.IsPseudoVersion(r.version) {
		return r.version, nil
	}

	content, err := os.ReadFile(r.source("registry", "client", "js", "package.json"))
	if err != nil {
		return "", err
	}
	var manifest struct{ Version string }
	if err := json.Unmarshal(content, &manifest); err != nil {
		return "", fmt.Errorf("read the client's package.json: %w", err)
	}

	snapshot := fmt.Sprintf("v%s-0.%s-%s", manifest.Version, r.time.Format(module.PseudoVersionTimestampFormat), r.commit[:12])
	return highest(r.version + " " + snapshot), nil
}

func isVersion(v string) bool { return v != "" && semver.Canonical(v) == v }

// highest returns the highest semantic version in a whitespace-separated list of git tags, or "" if there is none.
func highest(tags string) (version string) {
	for tag := range strings.FieldsSeq(tags) {
		if isVersion(tag) && semver.Compare(tag, version) > 0 {
			version = tag
		}
	}
	return version
}

func (r *release) goCommand(t target, args ...string) (string, error) {
	c := exec.Command("go", args...)
	c.Dir = r.source()
	c.Env = append(os.Environ(), "GOOS="+t.os, "GOARCH="+t.arch)
	return output(c)
}

// build compiles dcann for a target, once, and returns the binary's path.
func (r *release) build(t target) (string, error) {
	if path := r.programs[t]; path != "" {
		return path, nil
	}
	path := filepath.Join(r.work, t.os+"-"+t.arch, "dcann")
	if _, err := r.goCommand(t, "build", "-ldflags", "-s -w -X main.version="+r.version, "-o", path, "./cmd/dcann"); err != nil {
		return "", err
	}
	// Resolve symlinks, as dcann does when it writes its own path into the systemd units that it prints.
	path, err := filepath.EvalSymlinks(path)
	r.programs[t] = path
	return path, err
}
