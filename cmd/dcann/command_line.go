package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/registry"
)

// sameCommand returns a hash that is equal for equal commands: the same command, arguments and flags, apart
// from the flags that all commands share. For a key file the key itself counts. If a file holds another key
// now, the command is another one.
func (a *app) sameCommand(c *cobra.Command) string {
	h := sha256.New()
	fmt.Fprintf(h, "%s %q\n", c.CommandPath(), c.Flags().Args())
	c.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Changed || f.Name == "yes" {
			return
		}
		values := []string{f.Value.String()}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			values = slices.Clone(list.GetSlice())
		}
		for i, value := range values {
			if f.Name == "rotation" || strings.HasSuffix(f.Name, "key") {
				values[i] = a.keyNamed(value)
			}
		}
		fmt.Fprintf(h, "%s %q\n", f.Name, values)
	})
	return fmt.Sprintf("%x", h.Sum(nil)[:16])
}

// keyNamed returns value, [ID=]FILE, with the public key in place of the file's name. If FILE is a pipe or
// holds no key, it returns value unchanged.
func (a *app) keyNamed(value string) string {
	id, file, named := strings.Cut(value, "=")
	if !named {
		id, file = "", value
	}
	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() {
		return value // a pipe cannot be read twice
	}
	public, _, err := a.Keyring().PublicKey(file)
	if err != nil {
		return value
	}
	return id + "=" + string(public)
}

var plainArgument = regexp.MustCompile(`^[\pL\pN_./:=,@%+-]+$`)

// commandLine returns a command as a user types it in a shell.
func commandLine(args []string) string {
	line := "dcann"
	for _, arg := range args {
		if !plainArgument.MatchString(arg) {
			arg = "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
		}
		line += " " + arg
	}
	return line
}

// neverEmpty matches the names of the flags that must not be empty. Most of them name a key, a file or a
// directory.
var neverEmpty = regexp.MustCompile(`^(.*key|kid|rotation|accreditation|undo|retire|remove|replace|stolen|strand|service|` +
	`policy|config|ca|out|to|dir|data|ids|wallet|outbox|trust|zone|zone-root|checkpoint|sheet|licence|version|.*passphrase-file)$`)

// checkEmpty refuses an empty value for the flags of neverEmpty. Such a value usually comes from a shell
// variable that is not set. If it counted as "not given", recover would leave a stolen key in place. dcann
// serve accepts empty values, because they overrule the configuration file.
func (a *app) checkEmpty(c *cobra.Command) (err error) {
	if c.Name() == "serve" {
		return nil
	}
	// The flags were parsed before, without an error. But a list does not show that one of its values was
	// empty.
	typed := pflag.NewFlagSet(c.Name(), pflag.ContinueOnError)
	typed.AddFlagSet(c.Flags())
	_ = typed.ParseAll(a.args, func(f *pflag.Flag, value string) error {
		if value == "" && neverEmpty.MatchString(f.Name) {
			err = cli.Usagef("--%s is empty: is a variable of the shell not set?", f.Name)
		}
		return err
	})
	return err
}

// checkTyped cleans the identifiers among the arguments of c, in place, and warns of a doubtful country.
func (a *app) checkTyped(c *cobra.Command, args []string) error {
	if strings.Contains(c.Use, "DID") {
		for i, arg := range args {
			args[i] = cli.CleanID(arg)
		}
	}
	for _, name := range []string{"country", "jurisdiction"} {
		f := c.Flags().Lookup(name)
		if f == nil || f.Value.Type() != "string" || f.Value.String() == "" || c.Name() == "serve" { // serve knows when it founds
			continue
		}
		country := registry.Country(f.Value.String())
		if c.CommandPath() == "dcann policy new" || c.CommandPath() == "dcann cluster init" {
			return a.ConfirmCountry(c.Context(), country)
		} else if doubt := input.Doubt(country); doubt != "" {
			a.Say("WARNING: --%s: %s", name, doubt)
		}
	}
	return nil
}
