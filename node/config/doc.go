// Package config loads the configuration of one node from a YAML file and environment
// variables.
//
// Loading is strict. An unknown key, a value of the wrong type and a conflict between
// two keys are errors that name the key and suggest a fix. The package does not open
// ports, read key material or create directories; it only checks that the named files
// exist.
//
// # Environment
//
// EDGEREEL_SECTION_KEY overrides a key in a section, for example
// EDGEREEL_TELEMETRY_LOG_LEVEL or EDGEREEL_ADDRESSES_PUBLIC. EDGEREEL_NODE,
// EDGEREEL_REGION, EDGEREEL_DATA and EDGEREEL_ROLES (comma separated) override four
// top-level keys. The cluster ID and the lists of peers, shards and operators are the
// same on every node and can be set only in the file. EDGEREEL_CLUSTER is used by the
// client commands, not by the node.
//
// A variable with a known section but an unknown key is an error. Variables with an
// unknown section or an empty value are ignored.
//
// # Errors
//
// Load returns an [*Error] listing every problem found, not only the first.
package config
