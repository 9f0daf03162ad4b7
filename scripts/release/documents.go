package main

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

const docDir = "share/doc/dcann/"

// This table lists the repository files that a release ships, as pairs of glob and destination. If a "*" in a glob matches a
// subdirectory, the destination keeps that subdirectory.
var copied = [][2]string{
	{"README.md", docDir}, {"CHANGELOG.md", docDir}, {"LICENSE", docDir},
	{"docs/*.md", docDir + "docs/"}, {"docs/*.jpg", docDir + "docs/"},
	{"docs/*/*.md", docDir + "docs/"}, {"docs/*/*.svg", docDir + "docs/"}, {"docs/*/*.png", docDir + "docs/"},
	{"docs/recipes/*.*", docDir + "docs/recipes/"}, {"docs/recipes/*/*.go", docDir + "docs/recipes/"},
	{"registry/*.md", docDir + "registry/"}, {"registry/*.svg", docDir + "registry/"},
	{"apps/FORMAT.md", docDir + "apps/"},
	{"docs/deploy/*.*", "share/dcann/"}, {"docs/deploy/*/*.*", "share/dcann/"},
	{"scripts/release/examples/*", "share/dcann/examples/"},
}

// documents returns the files that the "copied" table lists, after relink has rewritten their links.
func (r *release) documents() (files []file, err error) {
	for _, c := range copied {
		names, _ := fs.Glob(os.DirFS(r.source()), c[0]) // the patterns are valid
		fixed, _, _ := strings.Cut(c[0], "*")
		for _, name := range names {
			content, err := os.ReadFile(r.source(name))
			if err != nil {
				return nil, err
			}
			files = append(files, text(c[1]+name[strings.LastIndex(fixed, "/")+1:], content))
		}
	}

	for i, f := range files {
		if strings.HasSuffix(f.path, ".md") {
			files[i].content = r.relink(f, files)
		}
	}
	return files, nil
}

var relativeLink = regexp.MustCompile(`\]\([\w./-]+[#)]`)

// relink rewrites a page's links to files that the release does not ship. The new links point to the repository at this commit.
// The "carried" parameter lists the shipped files.
func (r *release) relink(page file, carried []file) []byte {
	return relativeLink.ReplaceAllFunc(page.content, func(link []byte) []byte {
		to := path.Join(path.Dir(page.path), string(link[2:len(link)-1]))
		if slices.ContainsFunc(carried, func(f file) bool { return f.path == to }) {
			return link
		}
		return append([]byte("]("+homepage+"/blob/"+r.commit+"/"+strings.TrimPrefix(to, docDir)), link[len(link)-1])
	})
}
