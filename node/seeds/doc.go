// Package seeds manages the secrets that all voters share: the key ring that encrypts
// session seeds, the keys of the player directory, and the token signing keys. As in
// crypto/cipher, "seal" means to encrypt and authenticate, and "open" is the reverse.
//
// A sealed seed can be opened only with the same wallet, session, epoch and key. Each
// player identity has its own key, which can be destroyed. Seeds and keys never appear
// in errors or when a Ring, Directory or Tokens is printed. Anyone who holds the key
// files can, however, predict the outcomes of open sessions.
//
// # Files
//
// Each set of keys is stored in a versioned JSON file. A file that other users can
// read is rejected. All voters hold the same files, because any of them may become
// leader.
//
// # Concurrency
//
// [Ring], [Directory] and [Tokens] are immutable and safe for concurrent use, provided
// their source of randomness is. Rotation returns a new value.
//
// # Errors
//
// Decryption fails with [ErrUnknownKey] or [ErrSealBroken], which reveal nothing about
// the contents.
package seeds
