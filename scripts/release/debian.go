package main

import (
	"compress/gzip"
	_ "embed"
	"fmt"
	"regexp"
	"strings"
	"time"
)

//go:embed lintian-overrides
var lintianOverrides []byte

var apacheTerms = regexp.MustCompile(`(?s)Apache License\s+Version 2\.0, January 2004.*?` +
	`any such warranty or additional\s+liability\.(\s+END OF TERMS AND CONDITIONS)?`)

// forDebian adapts a package's files to Debian policy.
func (r *release) forDebian(all []file) (files []file) {
	for _, f := range all {
		f.path = strings.Replace(f.path, "/zsh/site-functions/", "/zsh/vendor-completions/", 1)
		if f.path == docDir+"copyright" {
			f.content = referToApache(f.content)
		}
		files = append(files, f)
	}
	changelog := fmt.Appendf(nil, "dcann (%s) unstable; urgency=medium\n\n  * See /usr/%sCHANGELOG.md.\n\n -- %s <%s>  %s\n",
		packageVersion(r.version), docDir, maintainer, homepage, r.time.Format(time.RFC1123Z))
	return append(files, text(docDir+"changelog.gz", compress(changelog, gzip.BestCompression)),
		text("share/lintian/overrides/dcann", lintianOverrides))
}

// referToApache replaces the Apache License's text with a reference to Debian's shared copy. All other notices are kept.
func referToApache(notices []byte) []byte {
	parts := strings.Split(string(notices), noticeRule) // split, so that no match extends into the next module's licence
	for i, part := range parts {
		parts[i] = apacheTerms.ReplaceAllLiteralString(part,
			"Apache License, Version 2.0: see /usr/share/common-licenses/Apache-2.0")
	}
	return []byte(strings.Join(parts, noticeRule))
}
