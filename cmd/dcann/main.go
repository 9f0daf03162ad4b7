// Command dcann is the whole of DCANN in one binary: a registry node, a person's wallet, the tools of
// organisations and operators, and a demonstration of them all.
//
// internal/root lists the commands, which are in internal/commands and internal/apps. What they share is in internal/cli.
package main

import "github.com/dcann/dcann/cmd/dcann/internal/root"

// version is set when a release is packaged: go build -ldflags "-X main.version=v1.2.3".
var version string

func main() { root.Main(version) }
