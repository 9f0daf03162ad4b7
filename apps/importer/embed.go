// Package importer embeds the JavaScript modules that convert data exports from banks and shops into records.
package importer

import "embed"

// JavaScriptFiles contains this directory's JavaScript modules, and the Node.js command in bin.
//
//go:embed *.js bin/*.js
var JavaScriptFiles embed.FS
