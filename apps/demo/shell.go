package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/registry"
)

// shell runs dcann commands written as shell command lines, so that a story runs exactly the commands that it prints.
type shell struct {
	out   io.Writer
	dcann CommandRunner
	vars  map[string]string // the values of $name in commands
}

// These flags are omitted from the printed commands. A user would set their equivalents in environment variables.
const (
	patiently = " --timeout 2m --retry 2m"
	inZone    = " --registry $xz --zone $zone --zone-root $root" + patiently
	asAlice   = " --wallet $dir/alice" + inZone
	asShop    = " --wallet $dir/shop --key $dir/shop-sign.pem" + inZone
)

func (sh *shell) expand(text string) string {
	return os.Expand(text, func(name string) string { return sh.vars[name] })
}

// The method run executes a dcann command line, and returns its output. Spaces separate the arguments. A variable such as $name
// expands to a single argument. A final "> FILE" saves the output to that file.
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
	return strings.Trim(out.String(), "\n"), nil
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

// The alice method prints commands, and runs them with Alice's wallet.
func (sh *shell) alice(ctx context.Context, lines ...string) error {
	return sh.tell(ctx, asAlice, lines...)
}

// The method tell prints commands and runs them. It adds the given flags to each command, but does not print those flags.
func (sh *shell) tell(ctx context.Context, flags string, lines ...string) error {
	for _, line := range lines {
		sh.print("$ dcann " + line)
		if _, err := sh.run(ctx, line+flags); err != nil {
			return err
		}
	}
	return nil
}

// The method expect prints and runs one command, as sh.tell does. It also prints the output, which must contain the wanted text.
func (sh *shell) expect(ctx context.Context, flags, line, want string) error {
	sh.print("$ dcann " + line)
	out, err := sh.run(ctx, line+flags)
	if err != nil {
		return err
	}

	sh.print(out)
	if !strings.Contains(out, want) {
		return fmt.Errorf("the demo expected %q in the output", want)
	}
	return nil
}

// expectError prints and runs one command, as sh.tell does. The command must fail with the wanted kind of error, which is
// printed.
func (sh *shell) expectError(ctx context.Context, flags, line string, want registry.Kind) error {
	err := sh.tell(ctx, flags, line)
	if !errors.Is(err, want) {
		return fmt.Errorf("the demo expected an error of the kind %s, got %v", want, err)
	}
	sh.print(fmt.Sprintf("dcann: %s: %v", want, errors.Unwrap(err)))
	return nil
}

func (sh *shell) print(text string) {
	fmt.Fprintf(sh.out, "   %s\n", strings.ReplaceAll(text, "\n", "\n   "))
}

// path returns the path of a file in the story's directory.
func (sh *shell) path(parts ...string) string {
	return filepath.Join(sh.vars["dir"], filepath.Join(parts...))
}
