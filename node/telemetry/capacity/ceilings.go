// Package capacity lists the limits that a cluster approaches by being used, and collects a node's
// measurements of them. Nodes export those as metrics, from which `edgereel doctor` warns.
//
// To add a ceiling, add it to [All], measure it with [Usage.Of] next to the code that enforces it,
// and add its row to docs/reference/hosts.md. A test of doctor compares the three.
package capacity

// Ceiling is a limit that fills up over time.
type Ceiling struct {
	// ID is the value of the metrics' label.
	ID string
	// Unit is what the limit counts.
	Unit string
	// WayOut says what to do before the limit is reached.
	WayOut string
}

const newCluster = "move brands to another cluster"

// The ceilings.
var (
	Disk               = Ceiling{"disk", "bytes that its history can take on the disk", "archive old segments, or enlarge the disk"}
	ReplicaCopies      = Ceiling{"replica_copies", "replicas that a data directory can have in turn", "replace the voter with `edgereel cluster invite --replace`"}
	HouseAccount       = Ceiling{"house_account", "minor units that a house account can hold", "give the brand a new currency with fewer decimals, and move its players to it"}
	BrandCurrencies    = Ceiling{"brand_currencies", "currencies of its own", "add further currencies to another brand"}
	BrandPots          = Ceiling{"brand_pots", "pots that are in use or hold money", "empty the ended pots with `edgereel operator jackpots adjust`, and reuse their names"}
	PotContributions   = Ceiling{"pot_contributions", "minor units that a shard can contribute", "give the pool a new id, and move the money with `edgereel operator jackpots adjust`"}
	PotMessages        = Ceiling{"pot_messages", "bytes of a message with all pots", "reuse the names of ended pots, and create further pools in another cluster"}
	StudioKeys         = Ceiling{"studio_keys", "signing keys, including revoked ones", "keep the current keys, or push new games as another studio"}
	ReleaseSteps       = Ceiling{"release_steps", "changes of state", "push another version"}
	ReleaseRevisions   = Ceiling{"release_revisions", "revisions", "push another version"}
	StudioGames        = Ceiling{"studio_games", "games", "add another studio for further games"}
	StudioReleases     = Ceiling{"studio_releases", "bytes for the records of its releases", "add another studio for further games"}
	GameVersions       = Ceiling{"game_versions", "versions", "push only the builds that you mean to release, or continue under a new game id"}
	BrandGames         = Ceiling{"brand_games", "games of a catalogue", "remove games, or remove the catalogue to offer every game"}
	BrandSettings      = Ceiling{"brand_settings", "bytes of settings", "list bets once for all games, or remove games"}
	BrandLanguages     = Ceiling{"brand_languages", "language files", "remove a language that the brand no longer uses"}
	BrandLanguageBytes = Ceiling{"brand_language_bytes", "bytes of compressed language files", "remove a language that the brand no longer uses"}
	StaffNames         = Ceiling{"staff_names", "names with recent personal tokens", "have an administrator of the cluster issue further tokens"}
	TrustRecord        = Ceiling{"trust_record", "bytes", "remove unused signing keys and networks from access policies, or " + newCluster}
	LegalHolds         = Ceiling{"legal_holds", "legal holds", "lift holds, or replace those on wallets with one on their brand"}
	CheckpointKeys     = Ceiling{"checkpoint_keys", "checkpoint keys", "keep the voters' disks when you replace their hosts, or " + newCluster}
	WriteOffs          = Ceiling{"write_offs", "write-offs of history", "put lost segments back from a backup instead, or " + newCluster}
)

// All returns the ceilings in the order of the reference.
func All() []Ceiling {
	return []Ceiling{
		Disk, ReplicaCopies, HouseAccount, BrandCurrencies, BrandPots, PotContributions, PotMessages,
		StudioKeys, ReleaseSteps, ReleaseRevisions, StudioGames, StudioReleases, GameVersions,
		BrandGames, BrandSettings, BrandLanguages, BrandLanguageBytes,
		StaffNames, TrustRecord, LegalHolds, CheckpointKeys, WriteOffs,
	}
}
