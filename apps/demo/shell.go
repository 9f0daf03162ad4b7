package demo

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// shell runs dcann commands that are written as lines for a shell. So what a story prints is what it runs.
type shell struct {
	out   io.Writer
	dcann Dcann
	vars  map[string]string // the values of $name in commands
}

// Flags that the printed lines leave out. A reader gets their like from the environment.
const (
	patiently = " --timeout 2m --retry 2m"
	inZone    = " --registry $xz --zone $zone --zone-root $root" + patiently
	asAlice   = " --wallet $dir/alice" + inZone
	asShop    = " --wallet $dir/shop --key $dir/shop-sign.pem" + inZone
)

func (sh *shell) expand(text string) string {
	return os.Expand(text, func(name string) string { return sh.vars[name] })
}

// run runs a command of dcann, and returns its output. Spaces separate the arguments, $name is a variable and stays one
// argument, and "> FILE" at the end saves the output.
func (sh *shell) run(ctx context.Context, line string) (string, error) {
	command, file, saved := strings.Cut(line, " > ")
	args := strings.Fields(command)
	for i := range args {
		args[i] = sh.expand(args[i])
	}
	var out strings.Builder
	if err := sh.dcann(ctx, &out, args...); err != nil {
		name, _, _ := strings.Cut(command, " --")
		return "", fmt.Errorf("dcann %s: %w", name, err)
	}
	if saved {
		return "", os.WriteFile(sh.expand(file), []byte(out.String()), 0o600)
	}
	return strings.TrimSpace(out.String()), nil
}

// runAll runs commands, and stops at the first error.
func (sh *shell) runAll(ctx context.Context, lines ...string) error {
	for _, line := range lines {
		if _, err := sh.run(ctx, line); err != nil {
			return err
		}
	}
	return nil
}

// alice prints commands, and runs them with her wallet.
func (sh *shell) alice(ctx context.Context, lines ...string) error {
	for _, line := range lines {
		sh.print("$ dcann " + line)
		if _, err := sh.run(ctx, line+asAlice); err != nil {
			return err
		}
	}
	return nil
}

func (sh *shell) print(text string) {
	fmt.Fprintf(sh.out, "   %s\n", strings.ReplaceAll(text, "\n", "\n   "))
}

// path returns the path of a file in the story's directory.
func (sh *shell) path(parts ...string) string {
	return filepath.Join(sh.vars["dir"], filepath.Join(parts...))
}
