// Command typecheck type-checks packages and their dependencies for other platforms. "go vet" would compile everything for each
// platform, which takes many times as long.
//
//	typecheck [-tests] PATTERN SYSTEM/PROCESSOR...
package main

import (
	"flag"
	"fmt"
	"log"
	"os"
	"strings"

	"golang.org/x/tools/go/packages"
)

func main() {
	log.SetFlags(0)
	tests := flag.Bool("tests", false, "also check the packages' tests")
	flag.Parse()
	if flag.NArg() < 2 {
		log.Fatal("usage: typecheck [-tests] PATTERN SYSTEM/PROCESSOR...")
	}
	pattern := flag.Arg(0)

	for _, target := range flag.Args()[1:] {
		system, arch, _ := strings.Cut(target, "/")
		loaded, err := packages.Load(&packages.Config{
			Mode:  packages.NeedImports | packages.NeedDeps | packages.NeedTypes | packages.NeedTypesSizes | packages.NeedModule,
			Env:   append(os.Environ(), "GOOS="+system, "GOARCH="+arch, "CGO_ENABLED=0"),
			Tests: *tests,
		}, pattern)
		switch {
		case err != nil:
			log.Fatalf("%s: %v", target, err)
		case len(loaded) == 0:
			log.Fatalf("%s: no package is %s", target, pattern)
		case packages.PrintErrors(loaded) > 0:
			log.Fatalf("%s does not build for %s", pattern, target)
		}
		fmt.Println(target, "ok")
	}
}
