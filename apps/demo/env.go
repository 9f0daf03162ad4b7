package demo

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/text"
)

// envFile is the name of a shell script with the demo's settings. The script begins with envHead, and exists in the --data
// directory while the demo is ready for use.
const (
	envFile = "env"
	envHead = "# Settings for a shell beside dcann demo.\n"
)

// The file env.json begins with jsonHead. It holds the same settings as envFile, for programs to read.
const (
	jsonSuffix = ".json"
	jsonHead   = "{\n  \"generator\": \"dcann demo\","
)

// envGuard is shell code in envFile. If the demo's process has exited, this code fails when the file is sourced.
const envGuard = `if ! kill -0 %d 2>/dev/null; then
  echo "the dcann demo that wrote these settings has ended: start it again" >&2
  return 1
fi
`

var envVariables = [][2]string{
	{"export DCANN_REGISTRY", "$registry"}, {"export DCANN_WALLET", "$dir/you"}, {"export DCANN_ZONE", "$zone"},
	{"export DCANN_ZONE_ROOT", "$root"}, {"vault", "$vault"}, {"vault2", "$vault2"}, {"shop", "$shop"}, {"site", "$site"},
	{"jar", "$dir/cookies"}, {"telecom", "$telecom"}, {"operator", "$operator"}, {"vault_key", "$dir/vault-sign.pem"},
	{"resolver", "$resolver"}, {"alice", "$alice"}, {"www", "$www"}, {"domain", "$domain"}, {"orders", "$orders"},
	{"export APP_URL", "$app"}, {"export CONNECTOR_ISSUER", "$issuer"}, {"export CONNECTOR_API", "$api"},
	{"export CONNECTOR_SECRET", "$secret"}, {"export CONNECTOR_WEBHOOK_SECRET", "$webhook_secret"},
	{"export RESOLVER", "$resolver"}, {"shop_key", "$dir/shop-sign.pem"}, {"grant", "$grant"}, {"expired_grant", "$expired_grant"},
	{"customer", "$customer"}, {"customer_wallet", "$dir/customer"}, {"customer_sheet", "$dir/customer-sheet.txt"},
	{"shop_p256_key", "$dir/shop-p256.pem"}, {"export WALLET_URL", "$wallet_url"},
	{"grant_provider", "$grant_provider"}, {"grant_name", "$grant_name"}, {"grant_nonce", "$grant_nonce"},
	{"vault_pid", "$vault_pid"}, {"vault2_pid", "$vault2_pid"},
	// "nodes" lists the URLs of all nodes. DCANN_REGISTRY holds only one URL, because programs append paths to it.
	{"nodes", "$xz"},
}

// writeEnv writes the demo's settings to two files: first FILE.json, and then the shell script FILE.
func writeEnv(sh *shell, file string) error {
	if err := writeEnvJSON(sh, file+jsonSuffix); err != nil {
		return err
	}

	var script strings.Builder
	script.WriteString(envHead)
	fmt.Fprintf(&script, envGuard, os.Getpid())
	for _, v := range envVariables {
		fmt.Fprintf(&script, "%s=%s\n", v[0], text.ShellQuote(sh.expand(v[1])))
	}
	script.WriteString("unset DCANN_TRUST\n") // a trust file would override the root zone
	return publishSettings(sh, file, []byte(script.String()))
}

func writeEnvJSON(sh *shell, file string) error {
	settings := struct {
		Generator string            `json:"generator"`
		PID       int               `json:"pid,string"`
		Variables map[string]string `json:",embed"`
	}{"dcann demo", os.Getpid(), map[string]string{}}
	for _, v := range envVariables {
		settings.Variables[strings.TrimPrefix(v[0], "export ")] = sh.expand(v[1])
	}

	text, err := json.Marshal(settings, json.Deterministic(true), jsontext.WithIndent("  "), jsontext.AllowInvalidUTF8(true))
	if err != nil {
		return err
	}
	return publishSettings(sh, file, append(text, '\n'))
}

// publishSettings creates a settings file that disappears when the demo exits.
//
// Scripts wait until the file exists, so a stale file would mislead them. A killed demo cannot remove the file. On Linux the file
// is therefore a symlink to a path under /proc/PID, and that path vanishes with the process. On other systems a stale file
// remains, and only the process ID in the file shows that it is stale.
func publishSettings(sh *shell, file string, text []byte) error {
	stored := sh.path(filepath.Base(file))
	if err := durable.Create(stored, text, 0o600); err != nil {
		return err
	}
	if err := linkWhileRunning(stored, file); err != nil {
		return durable.Create(file, text, 0o600)
	}
	return nil
}

// linkWhileRunning creates a symlink to an absolute path. The symlink dangles once this process has exited.
func linkWhileRunning(path, link string) error {
	target := fmt.Sprintf("/proc/%d/root%s", os.Getpid(), path)
	if _, err := os.Stat(target); err != nil {
		return err
	}
	return os.Symlink(target, link)
}

// envTarget matches the target of a symlink that publishSettings creates.
var envTarget = regexp.MustCompile(`^/proc/\d+/root/.*/env(\.json)?$`)

// removeOldEnv removes the settings files left by a killed demo. It returns an error if a file with one of those names was not
// written by the demo.
func removeOldEnv(file string) error {
	if err := removeOldSettings(file, envHead); err != nil {
		return err
	}
	return removeOldSettings(file+jsonSuffix, jsonHead)
}

func removeOldSettings(file, head string) error {
	if target, err := os.Readlink(file); err == nil && envTarget.MatchString(target) {
		return os.Remove(file)
	}

	old, err := input.ReadFile(file, maxResponse)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil || !strings.HasPrefix(string(old), head) {
		return errtag.Usagef("--data: the file %s was not written by dcann demo: expected a new directory, "+
			"or one from an earlier dcann demo", file)
	}
	return os.Remove(file)
}
