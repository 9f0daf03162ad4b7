//go:build e2e && linux

package platforms

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// TestBrowserWalletWorksInWebKit runs the wallet's main user journey in WebKitGTK, which needs a display.
func TestBrowserWalletWorksInWebKit(t *testing.T) {
	term := newTerminal(t, t.TempDir(), proc.DcannBinaryPath(t))
	demo := term.startDemo()

	env := []string{
		"HOME=" + term.dir, // the browser saves its downloads under $HOME
		"WEBKIT_DRIVER=" + testkit.ToolPath(t, "WebKitWebDriver"),
		"WEBKIT_DISABLE_COMPOSITING_MODE=1",
		"NO_AT_BRIDGE=1",
		"DEMO_ORDERS=" + filepath.Join(term.dir, term.vars["orders"]),
	}
	for _, site := range []string{"shop", "wallet", "explorer"} {
		url := e2e.AwaitLog(t, demo, site+` +(http\S+)`)[1]
		env = append(env, "DEMO_"+strings.ToUpper(site)+"="+url)
	}

	journey := filepath.Join(e2e.RepoRoot(), "scripts/e2e/platforms/webkit/journey.mjs")
	t.Log(e2e.Run(t, term.dir, env, testkit.ToolPath(t, "xvfb-run"), "--auto-servernum", testkit.ToolPath(t, "node"), journey))
}
