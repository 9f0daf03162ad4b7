// Package names decides which names of organisations may be shown to people, and how a name is found in a
// search.
//
// Two names that look alike can be different texts: one has a Cyrillic letter among Latin ones, or a
// character that cannot be seen. Check refuses them, as Unicode's security mechanisms (UTS 39) advise. Each
// word of a name is at most Moderately Restrictive (section 5.2): it is written in one script, or in Latin
// and one other that is neither Cyrillic nor Greek. A hyphen ends a word, as a space does. Check accepts
// whole words of look-alike letters (Cyrillic "сор") and pairs such as "rn" and "m". The accreditor looks at
// these.
//
// All tables are of Unicode 17 and are compiled in. Go's own tables change with its releases, and two nodes
// would then judge differently. Fold decides which rows a registry writes, so a change of its tables is a
// change of a rule: see node/state/DESIGN.md, "Cluster versions".
package names

//go:generate node generate.mjs
