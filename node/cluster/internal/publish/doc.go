// Package publish makes the signed checkpoints of the registry's transparency log. In this package, "the log" is that Merkle log
// and not the Raft log.
//
// On the leader, one goroutine repeats these steps:
//
//  1. Sealer proposes a seal: a leaf that ends a batch of log entries, and so fixes the log's size and root hash.
//  2. RootHashCheck confirms that root hash with a majority of the voters.
//  3. CosignatureCollector asks the external witnesses, once per term, whether they have seen a longer or different log.
//  4. Signer signs the checkpoint.
//  5. CosignatureCollector collects the witnesses' cosignatures.
//  6. Publisher proposes the signed checkpoint, so that every node serves it.
//
// Two signed checkpoints that contradict each other prove a fork forever, which is why steps 2 and 3 come before signing.
// WitnessObjections stops all signing while a witness disputes the log. Signer and WitnessProbe are also health checks.
//
// Start reading at Sealer.
package publish
