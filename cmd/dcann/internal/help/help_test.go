package help

import (
	"testing"

	"github.com/spf13/cobra"
)

func TestAnAliasTakesNoNameAway(t *testing.T) {
	group := &cobra.Command{Use: "group"}
	group.AddCommand(&cobra.Command{Use: "list"}, &cobra.Command{Use: "ls"}, &cobra.Command{Use: "rm"})
	addAliases(group)
	for typed, want := range map[string]string{"list": "list", "ls": "ls", "rm": "rm", "remove": "rm"} {
		if c, _, err := group.Find([]string{typed}); err != nil || c.Name() != want {
			t.Errorf("%s finds %s, and %v: expected %s", typed, c.Name(), err, want)
		}
	}
}
