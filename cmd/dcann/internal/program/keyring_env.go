package program

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"syscall"

	"golang.org/x/term"

	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry/wallet"
)

// PassphraseEnvName is the environment variable with the passphrase for encrypted keys. No flag takes the passphrase itself,
// because other users can see a command line.
const PassphraseEnvName = EnvPrefix + "PASSPHRASE"

// PassphraseFlagHelp is the help text of --passphrase-file.
const PassphraseFlagHelp = "`file` whose first line is the passphrase for encrypted keys (default: " + PassphraseEnvName + ", or prompt)"

var errNoPassphrase = fmt.Errorf("%w: give --passphrase-file, or set %s", keyring.ErrNoTerminal, PassphraseEnvName)

// keyringEnv implements keyring.Env for a session.
type keyringEnv struct{ session *Session }

func (e keyringEnv) WalletDir() wallet.Dir { return e.session.Wallet }

func (e keyringEnv) GivenPassphrase() (file, passphrase string) {
	e.session.notePassphraseUsed()
	return e.session.PassphraseFile, e.session.Env[PassphraseEnvName]
}

func (e keyringEnv) Say(format string, args ...any) { e.session.Say(format, args...) }

func openTerminal() (*os.File, error) {
	if runtime.GOOS == "windows" {
		return os.OpenFile("CONIN$", os.O_RDWR, 0) // turning the echo off needs write access
	}
	return os.Open("/dev/tty")
}

// AskSecret reads a line from the terminal without echo. If standard input is a pipe but standard error is a terminal, it prompts
// on the controlling terminal.
func (e keyringEnv) AskSecret(prompt string) (string, error) {
	terminal, _ := e.session.Stdin.(*os.File)
	if !e.session.IsInteractive() {
		if !isTerminal(e.session.Stderr) {
			return "", errNoPassphrase
		}
		var err error
		if terminal, err = openTerminal(); err != nil {
			return "", errNoPassphrase
		}
		defer terminal.Close()
	}

	fd := int(terminal.Fd())
	before, err := term.GetState(fd)
	if err != nil {
		return "", err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	fmt.Fprintf(e.session.Stderr, "%s: ", text.EscapeControls(prompt))
	typed, err := unlessDone(ctx, func() ([]byte, error) { return term.ReadPassword(fd) })
	fmt.Fprintln(e.session.Stderr)
	if err != nil {
		_ = term.Restore(fd, before) // an interrupted read has left the echo off
		return "", errors.New("no passphrase was typed")
	}
	return string(typed), nil
}
