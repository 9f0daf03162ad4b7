package program

import (
	"bufio"
	"os"
	"strings"
	"testing"
)

// PrintIdentifier prints the label only if both streams are terminals. A script that captures stdout gets only the name.
func TestIdentifierIsLabelledOnlyOnTerminal(t *testing.T) {
	t.Parallel()
	terminal, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0) // the terminal echoes what is written to it
	if err != nil {
		t.Skipf("this machine has no terminals: %v", err)
	}
	defer terminal.Close()

	var captured strings.Builder
	script := &Session{Stdout: &captured, Stderr: terminal, Output: "text"}
	if err := script.PrintIdentifier(nil, "operation", "bciq1"); err != nil || captured.String() != "bciq1\n" {
		t.Errorf("a script gets %q, %v: want the name alone", &captured, err)
	}

	person := &Session{Stdout: terminal, Stderr: terminal, Output: "text"}
	if err := person.PrintIdentifier(nil, "public key", "z6Mk"); err != nil {
		t.Fatal(err)
	}
	if seen, err := bufio.NewReader(terminal).ReadString('\n'); strings.TrimSpace(seen) != "public key: z6Mk" {
		t.Errorf("the terminal shows %q, %v: want only the second name, with its label", seen, err)
	}
}
