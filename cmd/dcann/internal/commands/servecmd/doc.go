// Package servecmd implements "dcann serve" and "dcann resolver", including the settings of a node and of a resolver.
package servecmd
