// Package recipes checks that a company can use the registry with the libraries that it already has.
//
// The tests type the commands of docs/resolving.md, which start the demo and a resolver. Then they run that page's programs
// for jose, did-jwt, PyJWT and jwx on good and bad tokens. They also compile TypeScript programs against the packed tarball
// of the JavaScript client, and against a client that is generated from openapi.yaml.
//
// They have the tag e2e, and need Node.js, npm, curl and Debian's python3-jwt. They install their npm packages themselves.
package recipes
