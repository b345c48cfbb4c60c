// Package node runs one Edgereel node. It starts the node's components, connects them
// to each other and stops them in the right order. The logic itself is in wallet,
// consensus and the packages below node; docs/design/ARCHITECTURE.md lists them.
//
// [New] starts a node, and [Node.Close] stops it and waits for its goroutines.
// [Node.Run] serves until its context is done, and then drains and closes the node. A
// fatal error in a replica or on the disk stops the whole node. [Recover], [Remains]
// and [KeepCopy] work on the data directory of a stopped node.
//
// # The path of a spin
//
//  1. Package gateway verifies the token and applies rate limits.
//  2. Package router finds the wallet's shard and calls its leader, over the mesh if
//     that is another node.
//  3. Package leader checks the idempotency key and the limits, and runs the game.
//  4. Package consensus commits the operation on a quorum and applies it.
//  5. Package leader builds the response.
//
// # The path of a game release
//
//  1. Package push receives the module and verifies its signature. Package checks
//     then checks it in a child process.
//  2. Package registry records the release, the result of the check and each approval
//     in its own Raft group. Nodes that do not vote there fetch its state.
//  3. Package releases downloads, verifies and loads the module on each voter. Each
//     shard's leader then updates the shard's game catalogue.
//  4. Package wallet uses that catalogue to choose the build for each round.
//  5. Package canary monitors a canary release and rolls it back if it misbehaves.
package node
