//go:build e2e

package compat

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// listExports is a script that prints a module's exports and the methods of its classes, including inherited ones.
const listExports = `
for (const [name, value] of Object.entries(await import(process.argv[1]))) {
  console.log(name);
  if (typeof value !== 'function') continue;
  for (let level = value; level?.prototype; level = Object.getPrototypeOf(level)) {
    for (const member of [...Object.getOwnPropertyNames(level), ...Object.getOwnPropertyNames(level.prototype)]) {
      if (!['length', 'name', 'prototype', 'constructor'].includes(member)) console.log(name + '.' + member);
    }
  }
}`

// javaScriptExports returns the exports of an entry point, such as @dcann/client/company.
func javaScriptExports(t *testing.T, v version, entryPoint string) surface {
	t.Helper()
	node := exec.Command(testkit.ToolPath(t, "node"), "--input-type=module", "--eval", listExports, entryPoint)
	// Run in the package's directory, so that Node.js can import the package by its own name.
	node.Dir = filepath.Join(v.tree, "registry", "client", "js")
	if entryPoint == "@dcann/importer" {
		node.Dir = filepath.Join(v.tree, "apps", "importer")
	}
	return namesIn(entryPoint, proc.Output(t, node), "JavaScript export")
}
