// Command typecheck checks the types of packages and of all that they import, for other systems. go vet would
// compile everything for each system, which takes many times as long.
//
//	typecheck PATTERN SYSTEM/PROCESSOR...
package main

import (
	"fmt"
	"log"
	"os"
	"strings"

	"golang.org/x/tools/go/packages"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 {
		log.Fatal("usage: typecheck PATTERN SYSTEM/PROCESSOR...")
	}

	for _, target := range os.Args[2:] {
		system, arch, _ := strings.Cut(target, "/")
		loaded, err := packages.Load(&packages.Config{
			Mode: packages.NeedImports | packages.NeedDeps | packages.NeedTypes | packages.NeedTypesSizes | packages.NeedModule,
			Env:  append(os.Environ(), "GOOS="+system, "GOARCH="+arch, "CGO_ENABLED=0"),
		}, os.Args[1])
		switch {
		case err != nil:
			log.Fatalf("%s: %v", target, err)
		case len(loaded) == 0:
			log.Fatalf("%s: no package is %s", target, os.Args[1])
		case packages.PrintErrors(loaded) > 0:
			log.Fatalf("%s does not build for %s", os.Args[1], target)
		}
		fmt.Println(target, "ok")
	}
}
