// Command release builds the files of a release. scripts/release.sh runs it on an export of the commit, with fixed Go settings.
// The command is a separate module, so that programs which import DCANN do not inherit the command's dependencies.
package main

import (
	"bytes"
	"crypto/sha256"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"
)

const (
	homepage   = "https://github.com/dcann/dcann"
	maintainer = "The DCANN project"
	licence    = "Apache-2.0"
	summary    = "registry, vault gate, resolver and wallet for data passports"
)

// target is a GOOS and GOARCH pair.
type target struct{ os, arch string }

var (
	allTargets = []target{
		{"linux", "amd64"}, {"linux", "arm64"}, {"darwin", "amd64"}, {"darwin", "arm64"}, {"windows", "amd64"}, {"windows", "arm64"},
	}
	host = target{runtime.GOOS, runtime.GOARCH}
)

// release holds the state of one release build.
type release struct {
	work, out string

	version, commit string
	time            time.Time // the commit time, used as every file's timestamp

	programs map[target]string // paths of the binaries built so far
	shared   []file            // files common to all targets, with paths relative to /usr
	units    []unit
}

// file is a file in an archive, a package or an image. A directory's path ends in a slash.
type file struct {
	path    string
	content []byte
	mode    int64
	owner   int
}

func text(path string, content []byte) file { return file{path: path, content: content, mode: 0o644} }

func main() {
	r := &release{programs: map[target]string{}}
	repository := flag.String("git", "", "the repository, for the commit's name, time and tags")
	flag.StringVar(&r.work, "work", "", "a temporary directory, with the commit's files in source")
	flag.StringVar(&r.out, "out", "dist", "a new or empty directory for the release")
	flag.StringVar(&r.version, "version", "", "the version, such as v1.2.3")
	flag.Parse()
	if err := r.run(*repository, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func (r *release) run(repository string, args []string) error {
	targets, err := parseTargets(args)
	if err != nil {
		return err
	}
	if err := r.identify(repository); err != nil {
		return err
	}

	if left, _ := os.ReadDir(r.out); len(left) > 0 {
		return fmt.Errorf("%s is not empty: delete it, or name another directory with --out", r.out)
	}
	if err := os.MkdirAll(r.out, 0o755); err != nil {
		return err
	}

	libraryVersion, err := r.libraryVersion()
	if err != nil {
		return err
	}
	if err := r.writeNPM(libraryVersion); err != nil {
		return err
	}
	if err := r.writeWheel(libraryVersion); err != nil {
		return err
	}
	if err := r.describe(); err != nil {
		return err
	}
	for _, t := range targets {
		if err := r.make(t); err != nil {
			return fmt.Errorf("%s/%s: %w", t.os, t.arch, err)
		}
	}

	return r.writeChecksums()
}

func parseTargets(args []string) (targets []target, err error) {
	if len(args) == 0 {
		return allTargets, nil
	}
	for _, arg := range args {
		system, arch, _ := strings.Cut(arg, "/")
		if !slices.Contains(allTargets, target{system, arch}) {
			return nil, fmt.Errorf("%q is no target: expected flags first, then linux, darwin or windows with /amd64 or /arm64", arg)
		}
		targets = append(targets, target{system, arch})
	}
	return targets, nil
}

// writeWheel writes the Python wheel. The builder is a separate command, so that tests can run it without making a release.
func (r *release) writeWheel(version string) error {
	out, err := filepath.Abs(r.out)
	if err != nil {
		return err
	}
	printed, err := output(exec.Command("go", "run", "-C", r.source("scripts", "release"), "./wheel", r.source(), version, out))
	fmt.Print(printed)
	return err
}

// The method describe builds dcann for this machine, and runs it to generate the man pages, shell completions and systemd units.
func (r *release) describe() error {
	if host.os == "windows" {
		return fmt.Errorf("the program for Windows knows no servers: make the release on Linux or macOS")
	}

	program, err := r.build(host)
	if err != nil {
		return err
	}
	commands, err := readCommands(program, "dcann", summary)
	if err != nil {
		return err
	}

	if r.shared, err = r.sharedFiles(program, commands); err != nil {
		return err
	}
	r.units, err = r.askForUnits(program, commands)
	return err
}

// The method make writes all files of one target.
func (r *release) make(t target) error {
	path, err := r.build(t)
	if err != nil {
		return err
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}

	parts, err := r.components(t)
	if err != nil {
		return err
	}
	sbom, err := r.sbom(t, content, parts)
	if err != nil {
		return err
	}
	if err := r.write(r.name(t)+".cdx.json", sbom); err != nil {
		return err
	}

	own := []file{
		{path: "bin/dcann", content: content, mode: 0o755},
		text(docDir+"sbom.cdx.json", sbom),
		text(docDir+"copyright", notices(parts)),
	}
	all := slices.Concat(own, r.shared)

	if t.os == "windows" {
		return r.writeZip(t, all)
	}
	if err := r.writeTar(t, all); err != nil || t.os != "linux" {
		return err
	}
	if err := r.writePackages(t, all); err != nil {
		return err
	}
	return r.writeImage(t, own)
}

// name returns the prefix of a target's file names, such as dcann_1.2.3_linux_amd64.
func (r *release) name(t target) string {
	return fmt.Sprintf("dcann_%s_%s_%s", strings.TrimPrefix(r.version, "v"), t.os, t.arch)
}

func (r *release) source(path ...string) string {
	return filepath.Join(r.work, "source", filepath.Join(path...))
}

func (r *release) write(name string, content []byte) error {
	fmt.Println(filepath.Join(r.out, name))
	return os.WriteFile(filepath.Join(r.out, name), content, 0o644)
}

// writeChecksums writes SHA256SUMS. It runs last, so a directory without that file is from a failed run.
func (r *release) writeChecksums() error {
	files, err := os.ReadDir(r.out)
	if err != nil {
		return err
	}
	var sums bytes.Buffer
	for _, f := range files {
		content, err := os.ReadFile(filepath.Join(r.out, f.Name()))
		if err != nil {
			return err
		}
		fmt.Fprintf(&sums, "%x  %s\n", sha256.Sum256(content), f.Name())
	}
	return r.write("SHA256SUMS", sums.Bytes())
}
