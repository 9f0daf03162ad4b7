// Package recipes checks that a company can use the registry with the libraries that it already has.
//
// The tests type the commands of docs/resolving.md, which start the demo and a resolver. Then they run the programs of
// docs/recipes on good and bad tokens, and each library of that page's table on grants of both wallets. They also compile
// TypeScript programs against the packed tarball of the JavaScript client, and against a client that is generated from
// openapi.yaml.
//
// They have the tag e2e, and need what .ci/tools.sh lists for the suite. Their Go libraries are in modules of their own.
package recipes
