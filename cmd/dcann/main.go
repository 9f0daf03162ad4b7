// Command dcann is all of DCANN in one binary: a registry node, a holder's wallet, the tools for organisations and operators, and
// a demo.
//
// internal/root assembles the commands, which are implemented in internal/commands and internal/apps. Their shared code is in
// internal/cli.
package main

import "github.com/dcann/dcann/cmd/dcann/internal/root"

// version is set when a release is packaged: go build -ldflags "-X main.version=v1.2.3".
var version string

func main() { root.Main(version) }
