package main

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

// TestWindowsBuildListsAllServerCommands checks that the program for Windows knows each command that it lacks.
func TestWindowsBuildListsAllServerCommands(t *testing.T) {
	t.Parallel()
	source, err := os.ReadFile("servers_windows.go")
	if err != nil {
		t.Fatal(err)
	}
	s := &cli.Session{}
	for _, commands := range [][]*cobra.Command{serverCommands(s), walletHostCommands(s)} {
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
