package scripts_test

import "testing"

func TestJavaScriptClientChecksSignIns(t *testing.T) {
	t.Parallel()
	needNode(t)
	script(t, "../registry/client/js/test", nil, "node", "signin.mjs", "../../../grant/testdata/signin.json")
}
