package clitest

import (
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

func TestAddedNodeInheritsSharedSettings(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newPerson(t, "http://127.0.0.1:1")
		p.runLine("cluster init --dir ./D --country xa %s", nodeFlagsFor("--node", "123"))
		edit := func(node, lines string) {
			file := "D/" + node + "/node.yaml"
			p.writeFile(file, textOf(p.file(file))+lines)
		}
		edit("n1", "erase-within: 48h\nmin-free: 1GiB\nready-file: ready\n")
		edit("n2", "min-free: 2GiB\nwithhold:\n  - "+unregisteredID+"=Court order 7, of 2 May\n")

		p.resultOf("cluster init --dir ./D --set log-level=debug %s", nodeFlagsFor("--add", "4")).
			expect(program.ExitOK, "differ in min-free")
		got := rogue.Must(settings.ReadRawValues(p.file("D/n4/node.yaml")))
		for name, want := range map[string]string{"erase-within": "48h", "min-free": "1GiB", "log-level": "debug",
			"withhold": unregisteredID + "=Court order 7, of 2 May", "name": "n4", "http": "127.0.0.1:7404", "ready-file": ""} {
			if got[name] != want {
				t.Errorf("the added node has %s: %q, want %q", name, got[name], want)
			}
		}
	})
}
