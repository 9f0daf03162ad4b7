// Package servecmd is dcann serve and dcann resolver: the settings of a node and of a resolver.
package servecmd
