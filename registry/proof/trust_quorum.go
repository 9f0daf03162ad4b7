package proof

import (
	"fmt"
	"strings"
)

// QuorumLines returns the lines of a trust file that define its witnesses and its quorum, without the witnesses' URLs.
func (t *Trust) QuorumLines() string {
	var lines strings.Builder
	for _, w := range t.witnesses {
		fmt.Fprintf(&lines, "witness %s %s\n", w.Name, w.Key)
	}
	t.writeGroup(&lines, t.quorum)
	fmt.Fprintf(&lines, "quorum %s\n", t.quorum)
	return lines.String()
}

// writeGroup writes a group's definition after those of its nested groups. It writes nothing if name is a witness.
func (t *Trust) writeGroup(lines *strings.Builder, name string) {
	g, isGroup := t.groups[name]
	if !isGroup {
		return
	}
	for _, member := range g.members {
		t.writeGroup(lines, member)
	}
	fmt.Fprintf(lines, "group %s %d %s\n", name, g.need, strings.Join(g.members, " "))
}
