package repocheck

import (
	"go/ast"
	"testing"
)

// Go recompiles otter's generic code in every package that can reach the type otter.Cache, even through a private field. That
// slows the build, so code must use bounded.Cache instead.
func TestCodeUsesBoundedCacheInsteadOfOtterCache(t *testing.T) {
	t.Parallel()
	inspectSource(t, []string{"apps", "cmd", "federation", "internal", "node", "registry", "resolver"}, func(file string, n ast.Node) {
		selector, ok := n.(*ast.SelectorExpr)
		if !ok {
			return
		}
		if pkg, _ := selector.X.(*ast.Ident); pkg.String() == "otter" && selector.Sel.Name == "Cache" {
			t.Errorf("%s names otter.Cache: use bounded.Cache, which keeps the build short", file)
		}
	})
}
