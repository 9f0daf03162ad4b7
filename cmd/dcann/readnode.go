package main

import (
	"github.com/dcann/dcann/cmd/dcann/internal/serve"
	"github.com/dcann/dcann/cmd/dcann/internal/zone"
)

// readNode implements zone.ReadNode. It stands here so that the keeper of the zone does not import a node.
func readNode(path string) (zone.Node, error) {
	c, err := serve.ReadConfig(path)
	return zone.Node{Name: c.Name, HTTP: c.HTTP, Address: serve.OwnAddress(c), TLSCert: c.TLSCert,
		Policy: c.Policy, CheckpointKey: c.CheckpointKey, LogHost: c.LogHost}, err
}
