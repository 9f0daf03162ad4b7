package passportcmd

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

func TestLowerCommandsNameTheUsualOne(t *testing.T) {
	s := new(cli.Session)
	root := cli.Group("dcann", "", "", NewPassportCommand(s), NewStrandCommand(s))
	for lower, usual := range map[string]string{
		"passport create": "wallet init", "passport recover": "wallet recover", "passport rotate": "wallet recover",
		"strand add": "vault add", "strand remove": "vault rm", "strand list": "vault ls",
	} {
		c, _, err := root.Find(strings.Fields(lower))
		if err != nil || !strings.Contains(c.Long, "The usual command is dcann "+usual) {
			t.Errorf("the help of %s does not name %s: %v", lower, usual, err)
		}
	}
}
