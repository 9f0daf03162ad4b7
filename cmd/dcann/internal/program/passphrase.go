package program

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"

	"golang.org/x/term"
	"golang.org/x/text/unicode/norm"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/keyfile"
	"github.com/dcann/dcann/internal/text"
)

// PassphraseVariable holds the passphrase of sealed keys. No flag does: other users can see a command line.
const PassphraseVariable = VariablePrefix + "PASSPHRASE"

// PassphraseUsage is the help of --passphrase-file.
const PassphraseUsage = "`file` whose first line is the passphrase for encrypted keys (default: " + PassphraseVariable + ", or prompt)"

var errNoPassphrase = errors.New("there is no terminal to ask for the passphrase: give --passphrase-file, or set " +
	PassphraseVariable)

// Unseal is keyfile.Unseal for the file at path. It tries the passphrase that is known, and asks only if none was given.
func (ring *Keyring) Unseal(path string, file []byte) (plain []byte, err error) {
	given, err := ring.givenPassphrase()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", keyfile.ErrSealed, err)
	}

	if ring.passphrase != "" {
		plain, err = unsealTyped(file, ring.passphrase)
		if given || !errors.Is(err, keyfile.ErrPassphrase) {
			return plain, err
		}
	}

	for tries := 3; ; tries-- {
		typed, err := ring.askSecret("Passphrase of " + path)
		if err != nil {
			return nil, fmt.Errorf("%w, and %w", keyfile.ErrSealed, err)
		}
		plain, err = unsealTyped(file, typed)
		if tries == 1 || !errors.Is(err, keyfile.ErrPassphrase) {
			ring.passphrase = typed
			return plain, err
		}
		ring.session.Say("%v", err)
	}
}

// unsealTyped also tries the composed form of the letters, since keyboards and files differ in how they write é.
func unsealTyped(file []byte, passphrase string) ([]byte, error) {
	plain, err := keyfile.Unseal(file, passphrase)
	for _, form := range []norm.Form{norm.NFC, norm.NFD} {
		if errors.Is(err, keyfile.ErrPassphrase) && !form.IsNormalString(passphrase) {
			plain, err = keyfile.Unseal(file, form.String(passphrase))
		}
	}
	return plain, err
}

// givenPassphrase takes the passphrase from --passphrase-file or the environment, if there is one.
func (ring *Keyring) givenPassphrase() (given bool, err error) {
	ring.session.notePassphraseUsed()
	if ring.passphrase == "" && ring.session.PassphraseFile != "" {
		ring.passphrase, err = readPassphrase(ring.session.PassphraseFile)
	} else if ring.passphrase == "" {
		ring.passphrase = ring.session.Env[PassphraseVariable]
	}
	return ring.session.PassphraseFile != "" || ring.session.Env[PassphraseVariable] != "", err
}

// readPassphrase returns the first line of a file. Its spaces count.
func readPassphrase(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", fmt.Errorf("the passphrase: %w", err)
	}
	defer f.Close()

	text, err := ReadLimited(input.NewReader(f), "it", keyfile.MaxBytes)
	line, _, _ := strings.Cut(string(text), "\n")
	if err == nil && line == "" {
		err = errors.New("the file's first line is empty")
	}
	if err != nil {
		return "", fmt.Errorf("the passphrase in %s: %w", path, err)
	}
	return line, nil
}

// NewPassphrase returns the passphrase to seal a key with: that of file if it is not empty, else the given one unless
// ask is set, else one that is typed twice. Its errors are usage errors.
func (ring *Keyring) NewPassphrase(file string, ask bool) (passphrase string, err error) {
	if file != "" {
		passphrase, err = readPassphrase(file)
	} else {
		var given bool
		given, err = ring.givenPassphrase()
		if given && !ask {
			passphrase = ring.passphrase
		} else if err == nil {
			passphrase, err = ring.askTwice()
		}
	}

	if ask && errors.Is(err, errNoPassphrase) {
		err = errors.New("the key is sealed already (encrypted): to change its passphrase, give --new-passphrase-file")
	}
	if err != nil {
		return "", errtag.Usage(err)
	}
	return passphrase, nil
}

func (ring *Keyring) askTwice() (string, error) {
	first, err := ring.askSecret("New passphrase")
	if err != nil {
		return "", err
	}
	if first == "" {
		return "", errors.New("the passphrase is empty: nothing was done")
	}
	second, err := ring.askSecret("The same again")
	if err == nil && second != first {
		err = errors.New("the two passphrases differ: nothing was done")
	}
	return first, err
}

func openTerminal() (*os.File, error) {
	if runtime.GOOS == "windows" {
		return os.OpenFile("CONIN$", os.O_RDWR, 0) // turning the echo off needs write access
	}
	return os.Open("/dev/tty")
}

// askSecret reads a line from the terminal without showing it. If standard input is a pipe, a person who sees standard
// error is asked all the same.
func (ring *Keyring) askSecret(prompt string) (string, error) {
	terminal, _ := ring.session.Stdin.(*os.File)
	if !ring.session.Interactive() {
		if !isTerminal(ring.session.Stderr) {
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

	fmt.Fprintf(ring.session.Stderr, "%s: ", text.Visible(prompt))
	typed, err := unlessDone(ctx, func() ([]byte, error) { return term.ReadPassword(fd) })
	fmt.Fprintln(ring.session.Stderr)
	if err != nil {
		_ = term.Restore(fd, before) // an interrupted read has left the echo off
		return "", errors.New("no passphrase was typed")
	}
	return string(typed), nil
}
