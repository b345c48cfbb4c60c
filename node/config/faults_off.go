//go:build !faults

package config

// TakesFaults is true if this build supports fault injection.
const TakesFaults = false

// BuildMark is the version suffix that marks a build with fault injection.
const BuildMark = ""
