package settings

import "testing"

func TestReplaceSettingPreservesRestOfFile(t *testing.T) {
	t.Parallel()

	// Each file maps to its expected content after the "node" setting is replaced, or to "" if the replacement must fail.
	for saved, want := range map[string]string{
		"# a\nnode:\n  - x\n  # b\n  - y\n\n# c\nnode-ca: z # d\n": "# a\nnode: new\n  # b\n\n# c\nnode-ca: z # d\n",
		"node:\n- x\n\n- y\nname: n\n":                             "node: new\n\nname: n\n",
		"name: n\nnode: x,y":                                       "name: n\nnode: new",
		"\"node\": [\n  x,\n  y\n]\n":                              "node: new\n",
		"---\n  node: x\n  name: n\n":                              "---\n  node: new\n  name: n\n",
		"# M\xfcller\nnode: x\n":                                   "# M\xfcller\nnode: new\n",
		// A BOM with CRLF, a no-break space, and UTF-16.
		"\ufeffnode: x\r\nname: n\r\n":                "node: new\r\nname: n\r\n",
		"node:\u00a0x\n":                              "node: new\n",
		"\xff\xfen\x00o\x00d\x00e\x00:\x00 \x00x\x00": "node: new",
		// A setting that shares its line with another, or is missing, cannot be replaced.
		`{"node": "x", "name": "n"}`: "",
		"name: n\n":                  "",
	} {
		got, err := ReplaceSetting([]byte(saved), "node.yaml", "node", []string{"node: new"})
		if string(got) != want || (err != nil) != (want == "") {
			t.Errorf("%q: %q, %v: expected %q", saved, got, err, want)
		}
	}
}
