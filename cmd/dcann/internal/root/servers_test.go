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
