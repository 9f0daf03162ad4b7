package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/transparency-dev/tessera"
	"github.com/transparency-dev/tessera/storage/posix"
	"golang.org/x/mod/sumdb/note"
)

// grow runs a tessera log in dir, and appends entries in several rounds. Each round waits for a checkpoint that satisfies the
// witness policy. The last checkpoint is printed.
func grow(ctx context.Context, dir, key, policy string) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	signer, err := note.NewSigner(key)
	if err != nil {
		return err
	}
	witnesses, err := tessera.NewWitnessGroupFromPolicy([]byte(policy))
	if err != nil {
		return err
	}

	driver, err := posix.New(ctx, posix.Config{Path: dir})
	if err != nil {
		return err
	}
	options := tessera.NewAppendOptions().WithCheckpointSigner(signer).WithCheckpointInterval(200*time.Millisecond).
		WithWitnesses(witnesses, &tessera.WitnessOptions{Timeout: time.Minute})
	appender, shutdown, reader, err := tessera.NewAppender(ctx, driver, options)
	if err != nil {
		return err
	}

	awaiter := tessera.NewPublicationAwaiter(ctx, reader.ReadCheckpoint, 50*time.Millisecond)
	var checkpoint []byte
	for round := range 3 {
		var last tessera.IndexFuture
		for i := range 100 {
			last = appender.Add(ctx, tessera.NewEntry(fmt.Append(nil, round, i)))
		}
		if _, checkpoint, err = awaiter.Await(ctx, last); err != nil {
			return err
		}
		if !witnesses.Satisfied(checkpoint) {
			return fmt.Errorf("the witnesses have not cosigned %s", checkpoint)
		}
	}

	if _, err := os.Stdout.Write(checkpoint); err != nil {
		return err
	}
	return shutdown(ctx)
}
