// Package grants stores grants, checks requests against them, ends them, and signs a receipt for each event. The rules
// themselves are in registry/grant. Start reading at AccessChecker.Authorize.
package grants
