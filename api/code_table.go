package api

import (
	"net/http"

	"connectrpc.com/connect/v2"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

const (
	notApplied = edgereelv1.Effect_EFFECT_NOT_APPLIED
	retryable  = edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE
	unknown    = edgereelv1.Effect_EFFECT_UNKNOWN
)

// Hints that several codes share.
const (
	signIn       = "Sign in again, then retry with the same idempotency key."
	retrySoon    = "Retry the same request after a moment."
	retrySameKey = "Retry the same request with the same idempotency key to learn its outcome."
	signAgain    = "Sign this module and PAR sheet with an active studio key; edgereel studio push does this for you."
	callKnown    = "Call a procedure of the published schema."
	pushAgain    = "Push again, and try another node if the error persists. The cause is in this node's log."
)

// codes lists every error code that a node returns. docs/reference/errors.md is generated from
// it.
var codes = []Code{
	// Requests.
	{"invalid", notApplied, connect.CodeInvalidArgument, plain, "Correct the request."},
	{"malformed_request", notApplied, connect.CodeInvalidArgument, plain, "Send a body that matches the procedure's request message."},
	{"unknown_field", notApplied, connect.CodeInvalidArgument, plain, "Remove the field or correct its name."},
	{"not_an_integer", notApplied, connect.CodeInvalidArgument, plain, "Send whole minor units: 10.00 EUR is 1000."},
	{"wrong_method", notApplied, connect.CodeInvalidArgument, plain, "Send the request with POST."},
	{"wrong_content_type", notApplied, connect.CodeInvalidArgument, plain, "Send the header Content-Type: application/json."},
	{"wrong_content_encoding", notApplied, connect.CodeInvalidArgument, plain, "Send the body uncompressed or compressed with gzip."},
	{"request_too_large", notApplied, connect.CodeResourceExhausted, plain, "Send a smaller request."},
	{"unreadable_request", retryable, connect.CodeInvalidArgument, plain, "Send the request again."},
	{"unknown_procedure", notApplied, connect.CodeUnimplemented, plain, callKnown},

	// Tokens.
	{"token_missing", notApplied, connect.CodeUnauthenticated, plain, "Send the header Authorization: Bearer <token>."},
	{"token_invalid", notApplied, connect.CodeUnauthenticated, plain, signIn},
	{"token_forged", notApplied, connect.CodeUnauthenticated, plain, signIn},
	{"token_expired", notApplied, connect.CodeUnauthenticated, plain, signIn},
	{"token_revoked", notApplied, connect.CodeUnauthenticated, plain, "Ask the operator for a new token. A blocked player cannot get one."},
	{"token_wrong_audience", notApplied, connect.CodeUnauthenticated, plain, "Use a token issued by this cluster."},
	{"invitation_ended", notApplied, connect.CodeFailedPrecondition, plain, "Ask for a new join token: edgereel cluster invite."},
	{"node_runs", retryable, connect.CodeFailedPrecondition, plain, "Stop that node, or choose another name."},
	{"trust_undecided", unknown, connect.CodeUnavailable, plain, "Retry the request. Run edgereel cluster trust to see whether it was applied."},
	{"no_authority", notApplied, connect.CodeFailedPrecondition, plain, "Configure the CA key as keys.authority on every voter, or use edgereel cluster certificate."},
	{"not_activated", retryable, connect.CodeFailedPrecondition, plain, "Upgrade every node, then run edgereel cluster activate."},
	{"token_not_yet_valid", retryable, connect.CodeUnavailable, plain, "Retry the same request, and try another node if the error persists."},
	{"signature_missing", notApplied, connect.CodeUnauthenticated, plain, "Send the header Edgereel-Signature over HTTP. On the command line, set EDGEREEL_SIGNING_KEY."},
	{"signature_mismatch", notApplied, connect.CodeUnauthenticated, plain, "Sign the exact request with a registered key; see docs/reference/access.md."},
	{"signature_expired", retryable, connect.CodeUnauthenticated, plain, "Sign the same request again, and check your clock."},
	{"signature_not_yet_valid", retryable, connect.CodeUnauthenticated, plain, "Sign the same request again, and check your clock."},
	{"wrong_network", notApplied, connect.CodePermissionDenied, plain, "Call from one of the operator's allowed networks, or ask an administrator to change them."},
	{"stale_revision", notApplied, connect.CodeFailedPrecondition, plain, "Read the access policy again, and send its current revision."},
	{"wrong_role", notApplied, connect.CodePermissionDenied, plain, "Use a token that has the role for this call."},
	{"wrong_wallet", notApplied, connect.CodePermissionDenied, plain, "Use a token issued for this wallet and purpose."},
	{"wrong_game", notApplied, connect.CodePermissionDenied, plain, "Launch that game from the lobby."},
	{"code_used", notApplied, connect.CodeUnauthenticated, plain, "Launch the game again from the lobby."},
	{"no_games_url", notApplied, connect.CodeFailedPrecondition, plain, "Ask the cluster's administrator to set browser.games_url on every node."},
	{"wrong_operator", notApplied, connect.CodePermissionDenied, plain, "Use the token of the operator that opened the wallet."},
	{"wrong_player", notApplied, connect.CodePermissionDenied, plain, "Specify the player who owns the wallet."},
	{"rate_limited", retryable, connect.CodeResourceExhausted, plain, retrySoon},

	// Wallets and payments.
	{"unknown_wallet", notApplied, connect.CodeNotFound, plain, "Check the wallet id; OpenWallet returns it."},
	{"unknown_player", notApplied, connect.CodeNotFound, plain, "Use the player id that was passed to OpenWallet."},
	{"unknown_operator", notApplied, connect.CodeFailedPrecondition, plain, "Check the id, or have an administrator run edgereel operator create."},
	{"unknown_region", notApplied, connect.CodeInvalidArgument, plain, "Specify a region that is the home region of a shard."},
	{"unknown_currency", notApplied, connect.CodeInvalidArgument, plain, "Use an ISO 4217 code, or ask an administrator to add the currency with edgereel operator set."},
	{"wrong_currency", notApplied, connect.CodeInvalidArgument, final, "Send the wallet's currency. Each currency needs a separate wallet."},
	{"insufficient_funds", notApplied, connect.CodeFailedPrecondition, plain, "Lower the stake or deposit first."},
	{"overflow", notApplied, connect.CodeInvalidArgument, plain, "Send a smaller amount."},
	{"player_blocked", notApplied, connect.CodePermissionDenied, plain, "The operator can see the player's blocks and their terms with ListBlocks."},
	{"wallet_in_use", notApplied, connect.CodeFailedPrecondition, plain, "Settle what the message names, then erase the player again."},
	{"self_excluded", notApplied, connect.CodeFailedPrecondition, plain, "A self-exclusion can be lifted only after its term, and only by its id."},
	{"unknown_block", notApplied, connect.CodeNotFound, plain, "Specify the id of one of the player's blocks. ListBlocks shows them."},
	{"block_exists", notApplied, connect.CodeAlreadyExists, plain, "Give the new block another id."},
	{"too_many_blocks", notApplied, connect.CodeFailedPrecondition, plain, "Lift one of the player's blocks first. A self-exclusion is always accepted."},
	{"loss_limit", notApplied, connect.CodeFailedPrecondition, plain, "Lower the stake, or wait until resume_at_ms. Open rounds can still be finished."},
	{"no_increase_due", notApplied, connect.CodeFailedPrecondition, plain, "Request the increase first, and confirm the same value after 24 hours."},
	{"other_game_active", notApplied, connect.CodeFailedPrecondition, plain, "Stop playing the other game, and wait until resume_at_ms. Open rounds can still be finished."},
	{"time_limit", notApplied, connect.CodeFailedPrecondition, plain, "Take a break until resume_at_ms. Open rounds can still be finished."},
	{"second_approver_required", notApplied, connect.CodePermissionDenied, plain, "Have a second approver confirm the request."},
	{"key_reused", notApplied, connect.CodeAlreadyExists, final, "Use a new idempotency key for a new request. A retry must have the same body as the original."},
	{"written_off", unknown, connect.CodeFailedPrecondition, decided, "The journal record that the response needs is lost. Do not send the operation again under another key; reconcile it with the balance and your own records."},
	{"key_expired", unknown, connect.CodeFailedPrecondition, decided, "Look the transaction up in the ledger; do not send it again under another id."},
	{"reversed", notApplied, connect.CodeFailedPrecondition, final, "The transaction was cancelled; start a new one."},
	{"already_reversed", notApplied, connect.CodeFailedPrecondition, final, "No action is needed: the transaction has already been reversed."},
	{"reversal_of_reversal", notApplied, connect.CodeFailedPrecondition, final, "Make a new deposit or withdrawal instead."},
	{"wallet_mismatch", notApplied, connect.CodeFailedPrecondition, final, "Specify the wallet that the transaction belongs to."},
	{"unknown_deposit", notApplied, connect.CodeNotFound, plain, "Check the deposit's transaction id, or send the chargeback without one."},
	{"charged_back", notApplied, connect.CodeFailedPrecondition, final, "Use Chargeback to take back more of this deposit."},

	// Seamless wallets.
	{"seamless_wallet", notApplied, connect.CodeFailedPrecondition, plain, "Book the payment in the casino's own wallet."},
	{"casino_unavailable", notApplied, connect.CodeFailedPrecondition, plain, "Try again later. Open rounds can still be finished."},
	{"casino_refused", notApplied, connect.CodeFailedPrecondition, plain, "Ask the casino why it refuses this player's bets."},
	{"casino_session_expired", notApplied, connect.CodeFailedPrecondition, plain, "Launch the game again from the lobby."},
	{"unknown_item", notApplied, connect.CodeNotFound, plain, "List the outbox again."},

	// Free rounds.
	{"no_free_rounds", notApplied, connect.CodeFailedPrecondition, plain, "Call GetWallet to see which free rounds can be played."},
	{"unknown_grant", notApplied, connect.CodeNotFound, plain, "List the wallet's grants with ListFreeRounds."},
	{"too_many_grants", notApplied, connect.CodeFailedPrecondition, plain, "Cancel one of the wallet's grants, or wait until one ends."},

	// Sessions and rounds.
	{"unknown_game", notApplied, connect.CodeNotFound, plain, "List the games with ListGames or edgereel games."},
	{"unknown_mode", notApplied, connect.CodeInvalidArgument, plain, "List the game's modes with ListGames."},
	{"game_disabled", notApplied, connect.CodeFailedPrecondition, plain, "Choose another game."},
	{"mode_suspended", notApplied, connect.CodeFailedPrecondition, plain, "Choose another mode or game. Open rounds can still be finished."},
	{"unknown_session", notApplied, connect.CodeNotFound, final, "Open a session with OpenSession."},
	{"session_expired", notApplied, connect.CodeFailedPrecondition, final, "Close the session and open a new one."},
	{"session_exists", notApplied, connect.CodeFailedPrecondition, plain, "Continue the open session, or close it first."},
	{"too_many_sessions", notApplied, connect.CodeFailedPrecondition, plain, "Finish an open round or close another session of the wallet first."},
	{"commitment_changed", notApplied, connect.CodeFailedPrecondition, plain, "Call GetWallet with commit_next, then open the session with the new commitment and a new client seed."},
	{"bad_seed", notApplied, connect.CodeFailedPrecondition, plain, "Report this to the cluster's administrator: a node decrypted a seed that does not match its commitment."},
	{"bad_stake", notApplied, connect.CodeInvalidArgument, plain, "Send a stake the game accepts, in minor units."},
	{"stake_limit", notApplied, connect.CodeFailedPrecondition, plain, "Choose a stake and a mode that the session's rules allow."},
	{"not_offered", notApplied, connect.CodeFailedPrecondition, plain, "Choose a game and a mode from ListGames. The operator's catalogue and jurisdiction decide what is offered."},
	{"action_not_allowed", notApplied, connect.CodeInvalidArgument, plain, "Send an action allowed by next_actions in the previous response."},
	{"future_step", notApplied, connect.CodeFailedPrecondition, plain, "Call GetWallet to get the session's next step number."},
	{"unknown_step", notApplied, connect.CodeNotFound, plain, "Call GetWallet to get the session's next step number."},
	{"already_decided", unknown, connect.CodeFailedPrecondition, decided, "Call LookUpStep to get the result. If it returns the same error, the operator can find the step in the ledger."},
	{"too_fast", retryable, connect.CodeUnavailable, plain, "Wait for retry_after_ms, then retry at the same node."},
	{"stale_evaluation", retryable, connect.CodeUnavailable, plain, retrySoon},
	{"jackpot_pending", unknown, connect.CodeUnavailable, plain, "The round is waiting for its jackpot. Retry the same request to get its result."},
	{"jackpot_busy", retryable, connect.CodeUnavailable, plain, retrySoon},
	{"state_budget", retryable, connect.CodeUnavailable, plain, "Retry the same request later. The operator can free capacity by resolving abandoned rounds."},
	{"unknown_round", notApplied, connect.CodeNotFound, plain, "List the open rounds with ListOpenRounds."},
	{"round_open", notApplied, connect.CodeFailedPrecondition, plain, "Finish the open round first."},
	{"round_frozen", notApplied, connect.CodeFailedPrecondition, plain, "Wait until the operator has resolved the round."},
	{"round_not_frozen", notApplied, connect.CodeFailedPrecondition, plain, "Let the player finish the round. It can be resolved once the player is blocked or the session is 30 days old."},
	{"round_not_still", notApplied, connect.CodeFailedPrecondition, plain, "Wait until the round has been idle for a day. It can be resolved when its session is 30 days old."},
	{"no_strategy", notApplied, connect.CodeFailedPrecondition, plain, "Have two approvers resolve the round with a refund or with its win so far."},
	{"resolution_mismatch", notApplied, connect.CodeFailedPrecondition, plain, "Both approvers must choose the same resolution."},

	// Webhooks.
	{"unknown_webhook", notApplied, connect.CodeNotFound, plain, "Check the name with edgereel analytics webhooks."},
	{"webhook_undecided", unknown, connect.CodeUnavailable, plain, "Run edgereel analytics webhooks to see the state, and repeat the request if it had no effect."},

	// Reports.
	{"reports_not_configured", notApplied, connect.CodeFailedPrecondition, plain, "Start edgereel analytics run, and set analytics.url and analytics.secret_file on every voter."},
	{"reports_unavailable", retryable, connect.CodeUnavailable, plain, "Retry later. An administrator should check the analytics service and its database."},

	// Nodes and shards.
	{"not_leader", retryable, connect.CodeUnavailable, transient, "Retry the same request. Another node is now the leader."},
	{"not_ready", retryable, connect.CodeUnavailable, transient, retrySoon},
	{"unreachable", retryable, connect.CodeUnavailable, transient, retrySoon},
	{"draining", retryable, connect.CodeUnavailable, transient, "Retry the same request on another node."},
	{"unavailable", retryable, connect.CodeUnavailable, transient, "Retry the same request on another node."},
	{"unresolved", unknown, connect.CodeUnavailable, transient, retrySameKey},
	{"deadline", unknown, connect.CodeUnavailable, transient, retrySameKey},
	{"internal", unknown, connect.CodeInternal, plain, "Retry the request with the same idempotency key until its outcome is known."},
	{"overloaded", retryable, connect.CodeUnavailable, plain, retrySoon},
	{"no_leader", retryable, connect.CodeUnavailable, plain, retrySoon},
	{"not_here", retryable, connect.CodeUnavailable, plain, "Retry the request on another node. If the error names nodes, use one of those."},
	{"cluster_replaced", retryable, connect.CodeFailedPrecondition, plain, "Send the same request to the cluster that has taken over, with a token of that cluster. If none has, wait for the restore."},
	{"disk_full", retryable, connect.CodeUnavailable, plain, "Retry the same request later. An administrator must free disk space on the node."},
	{"shards_left", unknown, connect.CodeUnavailable, plain, "Retry the same request until every shard has applied it. Shards that already have are not affected."},
	{"unsupported_version", retryable, connect.CodeUnavailable, plain, "Upgrade every voter, run edgereel cluster activate, then retry the same request."},
	{"not_initialised", retryable, connect.CodeUnavailable, plain, retrySoon},
	{"already_initialised", notApplied, connect.CodeFailedPrecondition, plain, "No action is needed: the shard is already initialised."},
	{"unknown_node", retryable, connect.CodeFailedPrecondition, plain, "Start the node with its configuration first."},
	{"no_majority", notApplied, connect.CodeUnavailable, plain, "The change would leave no quorum. Start the voters that are down, or remove those first."},
	{"not_drained", retryable, connect.CodeUnavailable, plain, retrySoon},
	{"unknown_shard", notApplied, connect.CodeNotFound, plain, "Send the request to a voter of the shard."},
	{"unknown_seq", notApplied, connect.CodeNotFound, plain, "Request a sequence number that is in the journal."},
	{"journal_corrupt", notApplied, connect.CodeFailedPrecondition, plain, "Ask another voter of the shard. The node replaces a sealed segment by itself if another voter has a good copy."},
	{"cursor_mismatch", notApplied, connect.CodeFailedPrecondition, plain, "Follow the cluster that issued the cursor, or start again with an empty sink."},
	{"history_missing", notApplied, connect.CodeFailedPrecondition, plain, "Ask another voter of the shard, or continue after the range that the message names."},
	{"no_proof", notApplied, connect.CodeFailedPrecondition, plain, "Ask the casino for the round's record, which edgereel ledger export-round exports."},
	{"pruned", notApplied, connect.CodeFailedPrecondition, plain, "The history was deleted after the retention term. Ask only for what follows it; edgereel ledger retention show says where that begins."},
	{"legal_hold", notApplied, connect.CodeFailedPrecondition, plain, "Ask the cluster's administrators, two of whom can release the hold."},
	{"not_lost", notApplied, connect.CodeFailedPrecondition, plain, "Start or decommission voters that are down, make the archive available, and name a lost range from the output of edgereel doctor."},
	{"last_copy", retryable, connect.CodeUnavailable, plain, "Retry once another voter has fetched the segments. To remove the node regardless, stop it first and keep its data directory."},
	{"archived", notApplied, connect.CodeFailedPrecondition, plain, "Make the archive available to the node, or send the request to another voter of the shard."},

	// Pushing a game.
	{"upload_busy", retryable, connect.CodeResourceExhausted, plain, retrySoon},
	{"too_many_uploads", retryable, connect.CodeResourceExhausted, plain, retrySoon},
	{"gate_busy", retryable, connect.CodeResourceExhausted, plain, retrySoon},
	{"digest_mismatch", notApplied, connect.CodeFailedPrecondition, plain, "Read the file again and upload it under its SHA-256."},
	{"size_mismatch", notApplied, connect.CodeFailedPrecondition, plain, "Send the total file size with every chunk."},
	{"blob_too_large", notApplied, connect.CodeFailedPrecondition, plain, "Reduce the file's size, or ask the operator for a higher limit."},
	{"blob_missing", retryable, connect.CodeFailedPrecondition, plain, "Upload the file to the node that runs the check."},
	{"envelope_malformed", notApplied, connect.CodeFailedPrecondition, plain, signAgain},
	{"envelope_unsigned", notApplied, connect.CodeFailedPrecondition, plain, signAgain},
	{"envelope_payload_type", notApplied, connect.CodeFailedPrecondition, plain, signAgain},
	{"signature_invalid", notApplied, connect.CodeFailedPrecondition, plain, signAgain},
	{"module_mismatch", notApplied, connect.CodeFailedPrecondition, plain, signAgain},
	{"sheet_mismatch", notApplied, connect.CodeFailedPrecondition, plain, signAgain},
	{"manifest_mismatch", notApplied, connect.CodeFailedPrecondition, plain, "Sign a statement that matches the module's manifest; edgereel studio push does this for you."},
	{"sheet_malformed", notApplied, connect.CodeFailedPrecondition, plain, "Correct the PAR sheet; games/README.md describes the format."},
	{"module_too_large", notApplied, connect.CodeFailedPrecondition, plain, "Make the module smaller."},
	{"module_refused", notApplied, connect.CodeFailedPrecondition, plain, "Check the module with edgereel studio inspect, correct it and push again."},
	{"check_stopped", retryable, connect.CodeCanceled, plain, "Push again."},
	{"check_failed", retryable, connect.CodeUnavailable, plain, pushAgain},
	{"upload_failed", retryable, connect.CodeUnavailable, plain, pushAgain},
	{"storage_failed", retryable, connect.CodeUnavailable, plain, pushAgain},
	{"no_randomness", retryable, connect.CodeUnavailable, plain, pushAgain},

	// Studios and releases.
	{"unknown_studio", notApplied, connect.CodeFailedPrecondition, plain, "Add the studio's first key."},
	{"wrong_studio", notApplied, connect.CodeFailedPrecondition, plain, "Specify the studio that the key belongs to."},
	{"unknown_key", notApplied, connect.CodeFailedPrecondition, plain, "Have an administrator add the key: edgereel studio keys add."},
	{"key_exists", notApplied, connect.CodeFailedPrecondition, plain, "No action is needed: the key is already registered."},
	{"key_revoked", notApplied, connect.CodeFailedPrecondition, plain, "Sign with an active key: edgereel studio keys list shows them."},
	{"unknown_version", notApplied, connect.CodeNotFound, plain, "List the releases."},
	{"version_exists", notApplied, connect.CodeFailedPrecondition, plain, "Raise the version in the manifest, sign and push again."},
	{"rtp_changed", notApplied, connect.CodeFailedPrecondition, plain, "A different RTP needs a new game id and, within a game family, a new variant."},
	{"second_person_required", notApplied, connect.CodeFailedPrecondition, plain, "Have a different approver confirm the change."},
	{"wrong_state", notApplied, connect.CodeFailedPrecondition, plain, "Check the release's current phase, which does not allow this transition."},
	{"stale", notApplied, connect.CodeFailedPrecondition, plain, "The release has changed. Check its current state before you retry."},
	{"stale_profile", retryable, connect.CodeUnavailable, plain, "Retry the same request at a node that can reach the registry."},
	{"stale_release", notApplied, connect.CodeFailedPrecondition, plain, "Promote or roll back the game's release instead: the registry decides which build runs."},
	{"too_many", notApplied, connect.CodeFailedPrecondition, plain, "Stay within the limit given in the error message."},
	{"id_reused", notApplied, connect.CodeFailedPrecondition, plain, "Use a unique id for each operation."},
	{"module_not_spread", retryable, connect.CodeUnavailable, plain, "Retry after a moment. If the error persists, start the node that received the module, or push the module again."},
	{"unknown_blob", notApplied, connect.CodeNotFound, plain, "Specify the digest of a release's envelope, PAR sheet or report."},
	{"blob_unavailable", retryable, connect.CodeUnavailable, plain, "Retry once the node that stores the file is up."},
	{"registry_unavailable", retryable, connect.CodeUnavailable, plain, "Retry once a quorum of the registry's voters is up."},
	{"registry_undecided", unknown, connect.CodeUnavailable, plain, "Check whether the release or studio has changed before you retry."},
}

// otherEffects has extra rows for codes that can occur with more than one effect. The
// codes table lists only each code's usual effect. For any other effect, [CodeFor]
// uses a row from here if there is one, and otherwise a default status and hint.
var otherEffects = []Code{
	// A shard could not prepare the request.
	{"internal", retryable, connect.CodeInternal, plain, retrySoon},
	// A node could not encode a call for forwarding.
	{"internal", notApplied, connect.CodeInternal, plain, "Correct the request."},
	// A call was forwarded to a node whose release does not implement it.
	{"unknown_procedure", retryable, connect.CodeUnimplemented, plain, "Finish the rolling upgrade."},
}

// unknownPath is the error for a URL that does not belong to a known service.
var unknownPath = Code{"unknown_procedure", notApplied, connect.CodeNotFound, plain, callKnown}

// registryStatus is the status of every rejection by the release registry. It
// overrides the status listed in codes.
const registryStatus = connect.CodeFailedPrecondition

// httpStatus overrides the HTTP status that Connect derives from the RPC code. For
// example, HTTP libraries retry a 429 automatically, so it must not be used for a
// request that can never succeed.
var httpStatus = map[string]int{
	"wrong_method":           http.StatusMethodNotAllowed,
	"wrong_content_type":     http.StatusUnsupportedMediaType,
	"wrong_content_encoding": http.StatusUnsupportedMediaType,
	"request_too_large":      http.StatusRequestEntityTooLarge,
}
