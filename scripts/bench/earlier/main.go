// Earlier prints the path of the dcann of a release, and builds it from the git history if it is not there yet.
//
//	earlier 2f6334b
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/dcann/dcann/scripts/released"
)

func main() {
	for _, r := range released.All() {
		if len(os.Args) != 2 || os.Args[1] != r.String() {
			continue
		}
		path, err := r.Binary(context.Background())
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(path)
		return
	}
	log.Fatalf("expected one of the releases %v", released.All())
}
