package clitest

import (
	"archive/zip"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/holder/sheet"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/testkit/faultproxy"
)

var (
	fileFaults = append(slices.Clone(faultproxy.Faults), brokenOff, shortened)
	download   = regexp.MustCompile(`/(large|2026.json|backup)$`)
	// sideFile matches lock files, and the files in which an interrupted command keeps its progress.
	sideFile = regexp.MustCompile(`\.(lock|partial|pending|resume|progress|unanswered)$`)
)

// A tree maps the path of each file under $dir to the file's content.
type tree map[string]string

func (f *writerFixture) readTree() tree {
	files := tree{}
	f.check(filepath.WalkDir(f.vars["dir"], func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		files[path] = string(content)
		return err
	}))
	return files
}

func (f *writerFixture) writeTree(files tree) {
	f.check(os.RemoveAll(f.vars["dir"]))
	f.check(os.Mkdir(f.vars["dir"], 0o700))
	for path, content := range files {
		f.check(os.MkdirAll(filepath.Dir(path), 0o700))
		f.check(os.WriteFile(path, []byte(content), 0o600))
	}
}

// writerTrial tests one writer. It holds the files and requests of a fault-free run, for comparison.
type writerTrial struct {
	*writerFixture
	row         writer
	start, good tree // the files before and after the fault-free run
	requests    []string
}

// newTrial runs a writer once without faults. If the writer must never replace a file, newTrial also runs it a second time, and
// checks that the first run's output is unchanged.
func (f *writerFixture) newTrial(row writer) *writerTrial {
	tr := &writerTrial{writerFixture: f, row: row}
	tr.prepare()
	time.Sleep(time.Second) // wait, so that any timestamp in the output differs

	f.proxies[row.server].ClearRule()
	// The temporary file of durable.WriteFile is always named ".new", so two commands in one directory could collide on it.
	// Create that file, to check that the command does not use the name.
	shared := filepath.Join(f.vars["dir"], ".new")
	f.check(os.WriteFile(shared, nil, 0o600))
	code, output := f.try(row.line)
	if os.Remove(shared) != nil {
		f.t.Errorf("dcann %s shares a temporary file with other commands in its directory", row.line)
	}

	tr.requests, _ = f.proxies[row.server].ClearRule()
	tr.good = f.readTree()
	wroteNothing := maps.Equal(tr.start, tr.good)
	askedNothing := row.server != "" && tr.requests == nil
	if code != program.ExitOK || wroteNothing || askedNothing {
		f.t.Errorf("dcann %s: exit code %d, %s: expected that it writes a file, and asks %q", row.line, code, output, row.server)
		tr.requests = nil
	}
	tr.replaceLeaver()

	switch {
	case row.preserves != nil:
		other := tree{f.vars["out"]: "her notes\n"}
		f.writeTree(other)
		if code, _ := f.try(row.line); code == program.ExitOK || !maps.Equal(f.readTree(), other) {
			f.t.Errorf("dcann %s does not refuse a file that is not its own", row.line)
		}
	case !row.replaces:
		tr.run("a file in the way", tr.good, func() func() { return func() {} })
	case row.setup+row.initialContent == "": // start each faulty run from an earlier run's output
		for path, content := range tr.good {
			tr.start[path] = content
			if row.exact {
				tr.start[path] += "of an earlier run\n"
			}
		}
	}
	return tr
}

// prepare resets $dir to the writer's initial files.
func (tr *writerTrial) prepare() {
	tr.writeTree(nil)
	if tr.row.initialContent != "" {
		tr.writeTree(tree{tr.vars["out"]: tr.vars[tr.row.initialContent]})
	}
	tr.mustRun(tr.row.setup)
	tr.start = tr.readTree()
}

// replaceLeaver prepares $leaver for another run of "dcann passport close". $leaver is the wallet of the holder who closes the
// passport. If the last run deleted that holder's files, the next run gets a new holder.
func (tr *writerTrial) replaceLeaver() {
	if !strings.Contains(tr.row.line, "$leaver") {
		return
	}
	if code, _ := tr.try("vault get --wallet $leaver purchases/2026.json"); code != program.ExitOK {
		tr.vars["leaver"] = ""
		tr.prepare()
	} else {
		tr.mustRun("strand move --wallet $leaver --cancel purchases") // cancel the move, so that the next run makes the same requests
	}
}

// withFault runs the writer, and injects a fault into the request with the given index. It reports whether the writer sent that
// request.
func (tr *writerTrial) withFault(fault faultproxy.Fault, index int) (hit bool) {
	proxy := tr.proxies[tr.row.server]
	tr.run(fmt.Sprintf("%q at request %d, %s", fault.Name, index, tr.requests[index]), tr.start, func() func() {
		proxy.SetRule(faultproxy.Rule{Fault: fault, Skip: index})
		return func() { _, hit = proxy.ClearRule() }
	})
	return hit
}

// The run method resets $dir to the given files, runs the writer, and checks the resulting files. The "begin" callback turns the
// fault on, and returns a function that turns the fault off.
func (tr *writerTrial) run(fault string, old tree, begin func() (end func())) (code int) {
	tr.writeTree(old)
	end := begin()
	code, output := tr.try(tr.row.line)
	end()

	now := tr.readTree()
	all := maps.Clone(old)
	maps.Copy(all, now)
	maps.Copy(all, tr.good)
	warned := tr.row.optional && strings.Contains(output, "WARNING")
	for path := range all {
		if wrong := tr.problemWith(path, old, now, code == program.ExitOK && !warned); wrong != "" {
			tr.t.Errorf("dcann %s, with %s: %s %s. Exit code %d: %s", tr.row.line, fault, filepath.Base(path), wrong, code, output)
		}
	}

	tr.replaceLeaver()
	return code
}

// problemWith describes what is wrong with the file at path after a run, or returns "" if nothing is.
func (tr *writerTrial) problemWith(path string, old, now tree, succeeded bool) string {
	was, existed := old[path]
	content, exists := now[path]
	_, expected := tr.good[path]
	_, unfinished := now[path+".progress"]

	switch {
	case sideFile.MatchString(path):
		return ""
	case !exists && (existed || expected && succeeded):
		return "is missing"
	case !exists, existed && content == was && !succeeded:
		return "" // untouched
	case existed && content != was && !tr.row.replaces:
		return "is written over"
	case strings.Contains(path, ".new") || strings.Contains(path, backups.PartialFileInfix):
		return "is left behind"
	case existed && tr.row.preserves != nil && !tr.row.preserves(tr.writerFixture, was, content):
		return "has lost what it had"
	case !expected, tr.row.preserves != nil && !succeeded, unfinished && !existed && !succeeded:
		return "" // an extra file, or one that a failed run may leave unfinished
	case !tr.isComplete(path, content):
		return fmt.Sprintf("is not whole: %.80q", content)
	}
	return ""
}

// isComplete reports whether content matches the file that the fault-free run wrote. Keys, signatures and timestamps may differ.
func (tr *writerTrial) isComplete(path, content string) bool {
	good := tr.good[path]
	switch {
	case tr.row.exact:
		return content == good
	case tr.row.check != "":
		code, _ := tr.try(tr.row.check)
		return code == program.ExitOK && content != ""
	case strings.HasPrefix(good, "PK\x03\x04"):
		return maps.Equal(checksums(content), checksums(good))
	case strings.HasPrefix(good, "dcann-recovery-"):
		return isWholeSheet(content)
	}
	return len(content) >= len(good)*9/10 && !strings.Contains(content, faultproxy.MaintenancePage)
}

// isWholeSheet reports whether a recovery sheet is complete, by rendering it again from its words. Comparing lengths would not
// work, because the size of the QR code depends on the random words.
func isWholeSheet(content string) bool {
	parsed, err := sheet.Parse([]byte(content))
	if err != nil {
		return false
	}

	text, err := parsed.PrintableText("")
	_, wordsAndCode, _ := strings.Cut(text, "\n\n")
	return err == nil && strings.HasSuffix(content, wordsAndCode)
}

// checksums returns the CRC of each entry of a vault export, except its index.
func checksums(content string) map[string]uint32 {
	archive, err := zip.NewReader(strings.NewReader(content), int64(len(content)))
	if err != nil {
		return nil
	}
	sums := map[string]uint32{}
	for _, e := range archive.File {
		sums[e.Name] = e.CRC32
	}
	delete(sums, "dcann.copy/index.json")
	return sums
}
