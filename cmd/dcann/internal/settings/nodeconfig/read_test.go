package nodeconfig

import (
	"strings"
	"testing"
)

func TestOptionalNodeSettingsCanBeDisabled(t *testing.T) {
	const settings = "data: d\ndev: true\ncountry: xz\nadmin: off\n" +
		"remove-dead-after: never\nrequests-per-second: Never\ncreations-per-hour: off\n"
	c, err := ParseConfig(strings.NewReader(settings), "node.yaml")
	if err != nil || c.RemoveDeadAfter >= 0 || c.RequestsPerSecond >= 0 || c.CreationsPerHour >= 0 {
		t.Errorf("got %v, %d and %d, %v: expected three negative values",
			c.RemoveDeadAfter, c.RequestsPerSecond, c.CreationsPerHour, err)
	}

	if _, err := ParseConfig(strings.NewReader(settings+"erase-within: never\n"), "node.yaml"); err == nil {
		t.Error("erase-within took never: expected a refusal, since erasure cannot be switched off")
	}
}
