package clitest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/root"
)

// A DCANN_ variable that matches no setting causes a warning, since it is probably a typo. The test misspells URL as ULR.
func TestMistypedEnvironmentVariableCausesWarning(t *testing.T) {
	for name, warns := range map[string]bool{"DCANN_WALLET_URL": false, "DCANN_ZONE_ROOT": false, "DCANN_WALLET_ULR": true} {
		var output strings.Builder
		s := new(program.Session)
		s.Stdout = &output
		s.Stderr = &output
		s.Env = map[string]string{name: "x"}
		root := root.NewCommand(s)
		root.SetArgs([]string{"coalition", "status"})

		// The command checks the environment, and then fails for lack of settings.
		err := root.ExecuteContext(t.Context())
		if !strings.Contains(fmt.Sprint(err), "give the --config") {
			t.Errorf("%s: got %v: expected an error that asks for --config", name, err)
		}
		if strings.Contains(output.String(), "matches no setting") != warns {
			t.Errorf("%s: the output is %q: expected a warning: %t", name, &output, warns)
		}
	}
}
