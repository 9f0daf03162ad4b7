// Package recipes checks that a company or a provider can use the registry with the libraries that it already has.
//
// The tests start the demo and a resolver with the manual's commands. They install our libraries for Node.js and Python, and
// take each example shop through the life of a grant. They ask all three libraries for the state of grants, run the daily jobs
// through moves, outages and a gate's restore, and read through tinyproxy, msw and nock. They run the other programs of docs/recipes on good and bad tokens,
// and each library in the table of docs/reference/jwt.md on grants of both wallets. They also compile
// TypeScript programs against the packed tarball of the JavaScript client, and against a client that is generated from
// openapi.yaml. Further tests do a provider's job with stock JWT libraries, and use generated clients at all three servers.
//
// TestLibrariesReadCauses has real nodes refuse writes, and reads the cause's code in Go, JavaScript and Python.
// TestPreviousRecipes runs the previous release's recipes against today's servers.
//
// They have the tag e2e, and need what .ci/tools.sh lists for the suite. Their Go libraries are in modules of their own.
package recipes
