// Package trust implements TrustService, which decides which nodes belong to a cluster
// and which keys they use. It handles invitations, certificate renewal, key rotation and
// revocation.
//
// Every change is a new version of the [keystore.Record], committed through the
// registry's Raft log. The record contains no secrets; voters fetch the secrets that it
// lists from each other.
//
// No key is used before every voter and every live node has stored it (PROTOCOL 27). A
// join token admits one private key. Every certificate, staff token and key is recorded
// in the audit log before it is handed out. The package does not protect against a
// compromised voter, because a voter holds every key.
package trust
