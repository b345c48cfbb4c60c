// Package arch contains tests that enforce the repository's structure: the allowed
// imports between directories, the purity of the wallet, the licences of dependencies,
// and file size limits. It has no code to import.
//
// A failure names the file or import that broke a rule. To change a rule, update its
// table and docs/design/ARCHITECTURE.md together.
package arch
