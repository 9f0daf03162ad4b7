// Package names decides which organisation names may be shown to people, and normalises names for searches.
//
// Two names that look alike can be different strings. For example, one may have an invisible character, or a Cyrillic letter
// among Latin ones. CheckNotDeceptive rejects such names, as Unicode's security mechanisms (UTS 39) advise. Each word of a name
// must meet the level "Moderately Restrictive" (section 5.2). A word may use a single script, or mix Latin with one other script
// that is neither Cyrillic nor Greek. A hyphen ends a word, as a space does. CheckNotDeceptive accepts whole words of look-alike
// letters (Cyrillic "сор") and pairs such as "rn" and "m". The accreditor must catch those.
//
// All tables follow Unicode 17 and are compiled in. Go's own tables are not used, because they change between Go releases, and
// two nodes could then disagree about a name. FoldForSearch determines which index rows a registry writes, so changing its tables
// changes a registry rule: see node/state/DESIGN.md, "Cluster versions".
package names

//go:generate node generate.mjs
