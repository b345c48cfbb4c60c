package e2e

// dayPhase says when an act runs in a shuffled day.
type dayPhase int

const (
	// Daytime acts run in any order that their needs allow.
	daytime dayPhase = iota
	// Morning acts run first and in order, so that the others meet data from an earlier release.
	morning
	// Interludes are put between the daytime acts.
	interlude
	// Afternoon acts take too long for a shuffled day, which leaves them out.
	afternoon
	// Acts on areas run only in a day that names them, because a few others need every shard on every voter.
	onAreas
	// Evening acts run in order after the players have left and the books have been audited.
	evening
)

// dayAct is one event of the working day. It must leave every node running, and must
// record the money that it moves in account.netMinor.
type dayAct struct {
	name  string
	phase dayPhase
	run   func(*day)
	// needs names the acts that must have run before. Every act after the morning also needs "wallets".
	needs string
	// check, if set, verifies that the act is still in effect. It runs after every later
	// interlude and restore, and in the final audit.
	check func(*day)
	// repeatable acts can run more than once in a day.
	repeatable bool
	// slow acts are left out of the short day.
	slow bool
}

// dayActs lists the acts in the order of an unshuffled day. To cover a new feature, add
// an act that uses it.
var dayActs = actList{
	{name: "import", phase: morning, run: (*day).openOldWallets},
	{name: "revoke", phase: morning, run: (*day).revokeInitialToken},
	{name: "rotate-early", phase: morning, run: (*day).rotateKeys, slow: true},
	{name: "archive", phase: morning, run: (*day).awaitArchive, slow: true},
	{name: "upgrade", phase: morning, run: (*day).upgradeNodes, slow: true},
	{name: "wallets", phase: morning, run: (*day).openRemainingWallets, check: (*day).retryDeposits},

	{name: "backup", run: (*day).enableBackup},
	{name: "analytics", run: (*day).startAnalytics},
	{name: "signatures", run: (*day).requireSignatures, check: (*day).checkTokensAloneFail},
	{name: "staff", run: (*day).hireStaff, check: (*day).checkNamesDoNotApprove},
	{name: "isolation", run: (*day).checkBrandIsolation, check: (*day).checkBrandIsolation, repeatable: true},
	{name: "brand", run: (*day).addBrand, check: (*day).checkAddedBrand},
	{name: "language", run: (*day).addLanguage, check: (*day).checkAddedLanguage},
	{name: "seamless", run: (*day).addSeamlessBrand, needs: "backup", check: (*day).checkSeamlessBrand},
	{name: "jackpots", run: (*day).offerJackpots, needs: "seamless staff", check: (*day).winJackpots},
	{name: "currency", run: (*day).addCurrency, needs: "backup", check: (*day).checkAddedCurrency},
	{name: "bulk-credit", run: (*day).bulkCredit},
	{name: "kill-analytics", run: (*day).killAnalytics, needs: "analytics", repeatable: true},
	{name: "release", run: (*day).releaseGame, check: (*day).checkReleasedVersion},
	{name: "revise", run: (*day).reviseFrontEnd, needs: "backup release", check: (*day).launchGames},
	{name: "overpay", run: (*day).exploitGame, needs: "staff release", check: (*day).checkSuspended},
	{name: "halt", run: (*day).haltGame, check: (*day).checkHalted},
	{name: "add-shard", phase: interlude, run: (*day).addShard, repeatable: true},
	{name: "odd-stakes", run: (*day).playOddStakes, needs: "staff release", check: (*day).checkCarries},
	{name: "abandon", run: (*day).abandonBonus, needs: "staff"},
	{name: "rotate", run: (*day).rotateKeys, repeatable: true},
	{name: "replace-voter", run: (*day).replaceVoter},
	{name: "chargebacks", run: (*day).chargebacks, needs: "staff bulk-credit"},
	{name: "promotion", run: (*day).runPromotion, needs: "staff", check: (*day).retryPromotion},
	{name: "protection", run: (*day).protectPlayers, needs: "promotion", check: (*day).checkProtection},
	{name: "goodwill", run: (*day).grantUnsigned, needs: "signatures staff", check: (*day).checkUnsignedStaff},
	{name: "late-limits", run: (*day).limitLate, needs: "staff", check: (*day).checkSecondCurrency},
	{name: "erasure", run: (*day).erasePlayers, needs: "staff", check: (*day).checkErased},
	{name: "move-shards", run: (*day).moveShards, slow: true},
	{name: "forwarder-refuses", run: (*day).closeForwarder, repeatable: true},
	{name: "forwarder-drops", run: (*day).muteForwarder, repeatable: true},
	{name: "corrupt", run: (*day).corruptFiles, needs: "archive", slow: true},
	{name: "review", run: (*day).reviewRelease, needs: "release", check: (*day).checkAccepted, slow: true},
	{name: "kill-region", run: (*day).killRegion, repeatable: true},
	{name: "launch", run: (*day).launchGames, needs: "backup release", check: (*day).launchGames, repeatable: true},
	{name: "signing-keys", run: (*day).replaceSigningKeys, needs: "signatures"},
	{name: "restart", phase: interlude, run: (*day).restartNodes, repeatable: true},
	{name: "crash", phase: interlude, run: (*day).crashNodes, repeatable: true},
	{name: "restore", phase: interlude, run: (*day).moveToRestoredCluster, needs: "backup", repeatable: true, slow: true},
	{name: "drill", run: (*day).drill, needs: "backup", repeatable: true},

	{name: "pack", phase: afternoon, run: (*day).packJournal, slow: true},

	{name: "areas", phase: onAreas, run: (*day).adoptAreas, check: (*day).checkAreas, slow: true},
	{name: "area-brands", phase: onAreas, run: (*day).openAreaWallets, needs: "areas brand seamless", check: (*day).checkAreaBrands, slow: true},

	{name: "doctor", phase: evening, run: (*day).checkDoctor, needs: "drill"},
	{name: "disaster", phase: evening, run: (*day).loseEverything, needs: "backup staff"},
}
