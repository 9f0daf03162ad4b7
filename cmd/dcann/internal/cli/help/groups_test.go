package help

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestHelpGroupsOmitUnregisteredCommands(t *testing.T) {
	root := &cobra.Command{Use: "dcann"}
	for _, name := range []string{"serve", "bench"} {
		root.AddCommand(&cobra.Command{Use: name, Short: "about " + name, Run: func(*cobra.Command, []string) {}})
	}

	if got, want := strings.Join(strings.Fields(CommandGroups(root)[0].rows()), " "), "serve about serve also: bench"; got != want {
		t.Errorf("the operators' commands are %q, want %q", got, want)
	}
}
