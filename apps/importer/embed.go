// Package importer has the JavaScript modules that turn the exports of banks and shops into records.
package importer

import "embed"

// Modules has the files *.js of this directory, and in bin the command for Node.js.
//
//go:embed *.js bin/*.js
var Modules embed.FS
