package main

import (
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// The importer's tarball also contains the client. In the tarball, the importer and the client have the same paths as in the
// repository, because the importer imports the client by relative paths.
const (
	importerDir     = "apps/importer/"
	clientDir       = "registry/client/js/"
	importerCommand = importerDir + "bin/dcann-import.js"
)

// importerFiles returns the files of the importer's tarball, sorted by path. The "client" parameter holds the files of the
// client's tarball.
func (r *release) importerFiles(version string, client []file) ([]file, error) {
	if err := r.declareImporter(); err != nil {
		return nil, err
	}
	manifest, err := r.importerManifest(version)
	if err != nil {
		return nil, err
	}
	readme, err := os.ReadFile(r.source(importerDir, "README.md"))
	if err != nil {
		return nil, err
	}
	files := []file{text("package/package.json", manifest), text("package/README.md", readme)}

	for _, pattern := range []string{"*.js", "*.d.ts", "bin/*.js"} {
		names, _ := fs.Glob(os.DirFS(r.source()), importerDir+pattern) // the patterns are valid
		for _, name := range names {
			content, err := os.ReadFile(r.source(name))
			if err != nil {
				return nil, err
			}
			f := text("package/"+name, content)
			if name == importerCommand {
				f.mode = 0o755
			}
			files = append(files, f)
		}
	}

	for _, f := range client {
		switch name := strings.TrimPrefix(f.path, "package/"); {
		case name == "LICENSE":
			files = append(files, f)
		case name != "package.json" && name != "README.md" && path.Dir(name) != "company":
			files = append(files, text("package/"+clientDir+name, f.content))
		}
	}

	slices.SortFunc(files, func(a, b file) int { return strings.Compare(a.path, b.path) })
	return files, nil
}

// declareImporter generates the importer's TypeScript declarations with the client's copy of tsc, and writes them next to the
// importer's modules. It discards the declarations that tsc generates for the client. Those come from the client's tarball,
// because some of them are written by hand.
func (r *release) declareImporter() error {
	types, err := filepath.Abs(filepath.Join(r.work, "types"))
	if err != nil {
		return err
	}
	const flags = "--allowJs --declaration --emitDeclarationOnly --strict --module nodenext --target es2024 --newLine lf --rootDir ."
	tsc := exec.Command("node", clientDir+"node_modules/typescript/bin/tsc", "--outDir", types, importerDir+"index.js")
	tsc.Args = append(tsc.Args, strings.Fields(flags)...)
	tsc.Dir = r.source()
	if _, err := output(tsc); err != nil {
		return err
	}
	return os.CopyFS(r.source(importerDir), os.DirFS(filepath.Join(types, importerDir)))
}

// importerManifest returns the importer's package.json, with a version and the paths within the tarball.
func (r *release) importerManifest(version string) ([]byte, error) {
	content, err := os.ReadFile(r.source(importerDir, "package.json"))
	if err != nil {
		return nil, err
	}
	var manifest map[string]any
	if err := json.Unmarshal(content, &manifest); err != nil {
		return nil, err
	}

	manifest["version"] = version
	manifest["exports"] = "./" + importerDir + "index.js"
	manifest["bin"] = map[string]string{"dcann-import": importerCommand}
	return json.MarshalIndent(manifest, "", "  ")
}
