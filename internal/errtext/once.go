package errtext

import (
	"regexp"
	"strings"
)

// dialFailure matches what package net puts before the reason of a failed connection. Its group is the address.
var dialFailure = regexp.MustCompile(`dial (?:tcp|unix) (\S+): (?:connect: )?`)

// Once shortens the text of an error that is about a failed connection. Each layer names the address again, so it keeps the
// address only where the text has not named it before.
func Once(text string) string {
	var short strings.Builder
	for {
		at := dialFailure.FindStringSubmatchIndex(text)
		if at == nil {
			return short.String() + text
		}

		short.WriteString(text[:at[0]])
		if address := text[at[2]:at[3]]; !strings.Contains(short.String(), address) {
			short.WriteString(address + ": ")
		}
		text = text[at[1]:]
	}
}
