package errtext

import (
	"regexp"
	"strings"
)

// dialFailure matches the prefix that package net puts on a dial error. The group captures the address.
var dialFailure = regexp.MustCompile(`dial (?:tcp|unix) (\S+): (?:connect: )?`)

// ShortenDialErrors removes the "dial tcp ADDRESS:" prefixes from an error message. Each layer tends to repeat the address, so
// the address is kept only if it does not appear earlier in the text.
func ShortenDialErrors(text string) string {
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
