// Package catalog connects the release registry to the rest of a node. It implements
// StudioService, lists the games for players, checks that enough nodes can run a
// module before it is released, collects the statistics for canary releases, and
// maintains the cache of compiled modules.
package catalog
