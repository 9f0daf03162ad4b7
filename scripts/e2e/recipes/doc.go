// Package recipes checks that a company or a provider can use the registry with the libraries that it already has.
//
// The tests start the demo and a resolver with the manual's commands. Then they:
//   - install our Node.js and Python libraries, and take each example shop through a grant's lifecycle;
//   - query grant status with the Go, Node.js and Python libraries;
//   - run the daily jobs during moves, outages and a gate restore;
//   - read through tinyproxy, msw and nock;
//   - run the other programs in docs/recipes on valid and invalid tokens;
//   - verify grants from both wallets with each library that docs/reference/jwt.md lists;
//   - compile TypeScript programs against the JavaScript client's tarball, and against a client generated from openapi.yaml;
//   - act as a provider with stock JWT libraries, and use generated clients against all three servers.
//
// TestLibrariesExposeWhyWriteWasRejected makes real nodes reject writes, and reads the cause code in Go, JavaScript and Python.
// TestOldRecipesWorkWithCurrentServers runs the previous release's recipes against the current servers.
//
// The tests have the build tag e2e, and need the tools that .ci/tools.sh lists for the suite. Their Go libraries are in separate
// modules.
package recipes
