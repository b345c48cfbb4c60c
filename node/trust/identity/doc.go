// Package identity keeps a running node's TLS certificates up to date, exports their
// expiry times as metrics, and monitors the providers that unwrap the node's key
// files.
package identity
