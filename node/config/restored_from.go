package config

import "fmt"

// Predecessor is a backup in which `backup restore --segments` left old journal segments.
// A voter reads them there until it has copied them.
type Predecessor struct {
	// Cluster is the ID of the cluster that wrote the backup.
	Cluster string `koanf:"cluster" yaml:"cluster"`
	// Target holds that backup. The voter only reads it.
	Target Target `koanf:"target" yaml:"target"`
	// Segments says which segments belong to this ledger, and has their keys. The restore
	// encrypts it with a key that only voters have.
	Segments string `koanf:"segments" yaml:"segments"`
}

func (c *Config) validateRestoredFrom(v *checks) {
	for i, p := range c.RestoredFrom {
		key := fmt.Sprintf("restored_from[%d]", i)
		v.want(p.Cluster != "" && p.Segments != "", key, "needs cluster and segments; copy them from another voter's node.yaml")
		v.target(p.Target, key+".target")
	}
}
