//go:build e2e && linux

package platforms

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// These are the paths at which Debian installs Wine.
const (
	wine       = "/usr/lib/wine/wine64"
	wineServer = "/usr/lib/wine/wineserver"
)

// startWine creates a Wine prefix that emulates Windows 10 until the test ends. It returns the environment variables that select
// the prefix.
func startWine(t *testing.T) (env []string) {
	t.Helper()
	testkit.ToolPath(t, wine)
	prefix := t.TempDir()
	env = []string{
		"WINEPREFIX=" + prefix,
		"WINEDEBUG=-all",
		"WINEDLLOVERRIDES=mscoree=;mshtml=;winemenubuilder.exe=", // no downloads of .NET or a browser, and no menu entries
		"LC_ALL=C.UTF-8",
	}

	// wineserver leaves its process group, so it must be stopped with "wineserver --kill".
	cancel, err := proc.RunCommandAtExit("env", "WINEPREFIX="+prefix, wineServer, "--kill")
	check(t, err)
	t.Cleanup(func() {
		proc.Run(t, e2e.Command("", env, wineServer, "--kill"))
		proc.Run(t, e2e.Command("", env, wineServer, "--wait"))
		cancel()
	})

	e2e.Run(t, "", env, wineServer, "--persistent")
	e2e.Run(t, "", env, wine, "winecfg", "-v", "win10")
	addProcessPrng(t, filepath.Join(prefix, "drive_c/windows/system32/bcryptprimitives.dll"))
	return env
}

// addProcessPrng adds a DLL with the function ProcessPrng. Go calls that function for random bytes, but Wine 8 lacks it. The DLL
// just forwards the call to RtlGenRandom, which is exported as SystemFunction036.
func addProcessPrng(t *testing.T, library string) {
	t.Helper()
	if _, err := os.Stat(library); err == nil {
		return
	}

	dir := t.TempDir()
	check(t, os.WriteFile(filepath.Join(dir, "exports.def"), []byte("EXPORTS\nProcessPrng = advapi32.SystemFunction036\n"), 0o600))
	e2e.Run(t, dir, nil, testkit.ToolPath(t, "x86_64-w64-mingw32-as"), "-o", "empty.o", os.DevNull)
	e2e.Run(t, dir, nil, testkit.ToolPath(t, "x86_64-w64-mingw32-ld"), "--shared", "--entry=0", "-o", library, "empty.o", "exports.def")
}
