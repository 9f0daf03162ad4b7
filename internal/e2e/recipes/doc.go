// Package recipes checks that a company or a provider can use the registry with the libraries that it already has.
//
// The tests type the commands of docs/resolving.md, which start the demo and a resolver. Then they run the programs of
// docs/recipes on good and bad tokens, and each library of that page's table on grants of both wallets. They also compile
// TypeScript programs against the packed tarball of the JavaScript client, and against a client that is generated from
// openapi.yaml. Two further tests do a provider's job with stock JWT libraries, and use generated clients at all three servers.
//
// They have the tag e2e, and need what .ci/tools.sh lists for the suite. Their Go libraries are in modules of their own.
package recipes
