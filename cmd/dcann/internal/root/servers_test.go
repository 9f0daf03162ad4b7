//go:build !registry

package root

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// The Windows build has no servers, and lists their commands by name instead. Those lists must be complete.
func TestWindowsBuildListsAllServerCommands(t *testing.T) {
	t.Parallel()
	source, err := os.ReadFile("servers_windows.go")
	if err != nil {
		t.Fatal(err)
	}

	s := &program.Session{}
	servers := new(cobra.Command)
	serverCommands().addTo(servers, s, true)
	addApplicationServers(s, servers, true)
	for _, commands := range [][]*cobra.Command{servers.Commands(), walletHostCommands(s)} {
		var names []string
		for _, c := range commands {
			names = append(names, c.Name())
		}
		slices.Sort(names)
		if want := strconv.Quote(strings.Join(names, " ")); !strings.Contains(string(source), want) {
			t.Errorf("servers_windows.go does not have the list %s", want)
		}
	}
}

// The registry-only build lists the commands that it lacks, so that it can tell users to install the whole program. That list
// must be complete.
func TestRegistryBuildListsAllApplicationCommands(t *testing.T) {
	t.Parallel()
	s := &program.Session{}
	root := new(cobra.Command)
	serverCommands().addTo(root, s, true)
	clientCommands.addTo(root, s, true)

	own := map[*cobra.Command][]*cobra.Command{root: slices.Clone(root.Commands())}
	for _, group := range root.Commands() {
		own[group] = slices.Clone(group.Commands())
	}
	addApplications(s, root, true)

	var added []string
	for group, before := range own {
		for _, c := range group.Commands() {
			if !slices.Contains(before, c) {
				added = append(added, strconv.Quote(strings.TrimSpace(c.CommandPath())))
			}
		}
	}
	slices.Sort(added)

	source, err := os.ReadFile("registry.go")
	if err != nil {
		t.Fatal(err)
	}
	if want := "{ " + strings.Join(added, ", ") + ", }"; !strings.Contains(strings.Join(strings.Fields(string(source)), " "), want) {
		t.Errorf("registry.go does not have the list %s", want)
	}
}
