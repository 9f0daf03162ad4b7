// Package names decides which organisation names may be shown to people, and normalises names for searches.
//
// Two names that look alike can be different strings: one has a Cyrillic letter among Latin ones, or an invisible character.
// Check rejects such names, as Unicode's security mechanisms (UTS 39) advise. Each word of a name is at most Moderately
// Restrictive (section 5.2): it is written in one script, or in Latin and one other that is neither Cyrillic nor Greek. A hyphen
// ends a word, as a space does. Check accepts whole words of look-alike letters (Cyrillic "сор") and pairs such as "rn" and "m".
// The accreditor must catch those.
//
// All tables follow Unicode 17 and are compiled in. Go's own tables change with its releases, so two nodes could disagree about a
// name. Fold determines which index rows a registry writes, so changing its tables changes a registry rule: see
// node/state/DESIGN.md, "Cluster versions".
package names

//go:generate node generate.mjs
