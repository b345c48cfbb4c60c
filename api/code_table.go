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
	signIn     = "Sign in again; the same key then answers."
	repeatSoon = "Repeat the same request after a moment."
	repeatKey  = "Repeat the same request with the same key; it answers."
	signAgain  = "Sign this module and this sheet with an active key of the studio (edgereel studio push does)."
	callKnown  = "Call a procedure of the published schema."
	pushAgain  = "Push again, at another node if it goes on; the operator finds the cause in this node's log."
)

// codes has every code that a node answers with. docs/errors.md is written from it.
var codes = []Code{
	// Requests.
	{"invalid", notApplied, connect.CodeInvalidArgument, plain, "Correct the request."},
	{"malformed_request", notApplied, connect.CodeInvalidArgument, plain, "Send the request message of this procedure."},
	{"unknown_field", notApplied, connect.CodeInvalidArgument, plain, "Remove the field or correct its name."},
	{"not_an_integer", notApplied, connect.CodeInvalidArgument, plain, "Send whole minor units: 10.00 EUR is 1000."},
	{"wrong_method", notApplied, connect.CodeInvalidArgument, plain, "Send the request with POST."},
	{"wrong_content_type", notApplied, connect.CodeInvalidArgument, plain, "Send the header Content-Type: application/json."},
	{"wrong_content_encoding", notApplied, connect.CodeInvalidArgument, plain, "Send the body as it is, or packed with gzip."},
	{"request_too_large", notApplied, connect.CodeResourceExhausted, plain, "Send a smaller request."},
	{"unreadable_request", retryable, connect.CodeInvalidArgument, plain, "Send the request again."},
	{"unknown_procedure", notApplied, connect.CodeUnimplemented, plain, callKnown},

	// Tokens.
	{"token_missing", notApplied, connect.CodeUnauthenticated, plain, "Send the header Authorization: Bearer <token>."},
	{"token_invalid", notApplied, connect.CodeUnauthenticated, plain, signIn},
	{"token_forged", notApplied, connect.CodeUnauthenticated, plain, signIn},
	{"token_expired", notApplied, connect.CodeUnauthenticated, plain, signIn},
	{"token_revoked", notApplied, connect.CodeUnauthenticated, plain, "Ask the operator for a new token; a blocked player gets none."},
	{"token_wrong_audience", notApplied, connect.CodeUnauthenticated, plain, "Use a token of this cluster."},
	{"invitation_ended", notApplied, connect.CodeFailedPrecondition, plain, "Ask for a new join token: edgereel cluster invite."},
	{"node_runs", retryable, connect.CodeFailedPrecondition, plain, "Stop that node, or choose another name."},
	{"trust_undecided", unknown, connect.CodeUnavailable, plain, "Repeat the request; edgereel cluster trust shows what was done."},
	{"no_authority", notApplied, connect.CodeFailedPrecondition, plain, "Give every voter the authority's key as keys.authority, or use edgereel cluster certificate."},
	{"not_activated", retryable, connect.CodeFailedPrecondition, plain, "Upgrade every voter, then run edgereel cluster activate."},
	{"token_not_yet_valid", retryable, connect.CodeUnavailable, plain, "Repeat the same request, at another node if it goes on."},
	{"wrong_role", notApplied, connect.CodePermissionDenied, plain, "Use a token issued for this wallet and purpose."},
	{"wrong_wallet", notApplied, connect.CodePermissionDenied, plain, "Use a token issued for this wallet and purpose."},
	{"wrong_operator", notApplied, connect.CodePermissionDenied, plain, "Use the token of the operator that opened the wallet."},
	{"wrong_player", notApplied, connect.CodePermissionDenied, plain, "Name the player that the wallet was opened for."},
	{"rate_limited", retryable, connect.CodeResourceExhausted, plain, repeatSoon},

	// Wallets and payments.
	{"unknown_wallet", notApplied, connect.CodeNotFound, plain, "Check the wallet id; OpenWallet returns it."},
	{"unknown_player", notApplied, connect.CodeNotFound, plain, "Check the player id: it is the one that OpenWallet was given."},
	{"unknown_operator", notApplied, connect.CodeFailedPrecondition, plain, "Have an administrator add the operator to the cluster."},
	{"unknown_region", notApplied, connect.CodeInvalidArgument, plain, "Name a region that is home to a shard."},
	{"unknown_currency", notApplied, connect.CodeInvalidArgument, plain, "Use an ISO 4217 code."},
	{"wrong_currency", notApplied, connect.CodeInvalidArgument, final, "Send the wallet's currency; each currency has a wallet of its own."},
	{"insufficient_funds", notApplied, connect.CodeFailedPrecondition, plain, "Lower the stake or deposit first."},
	{"overflow", notApplied, connect.CodeInvalidArgument, plain, "Send a smaller amount."},
	{"player_blocked", notApplied, connect.CodePermissionDenied, plain, "The operator can lift the block with UnblockPlayer."},
	{"second_approver_required", notApplied, connect.CodePermissionDenied, plain, "Let a second person approve it."},
	{"key_reused", notApplied, connect.CodeAlreadyExists, final, "Use a new key for a new request; a retry repeats the same body."},
	{"key_expired", unknown, connect.CodeFailedPrecondition, decided, "Look the transaction up in the ledger; do not send it again under another id."},
	{"reversed", notApplied, connect.CodeFailedPrecondition, final, "The transaction was cancelled; start a new one."},
	{"already_reversed", notApplied, connect.CodeFailedPrecondition, final, "Nothing is left to do: another reversal has undone it."},
	{"reversal_of_reversal", notApplied, connect.CodeFailedPrecondition, final, "Make a new deposit or withdrawal instead."},
	{"wallet_mismatch", notApplied, connect.CodeFailedPrecondition, final, "Name the wallet that the transaction belongs to."},

	// Sessions and rounds.
	{"unknown_game", notApplied, connect.CodeNotFound, plain, "List the games with ListGames."},
	{"unknown_mode", notApplied, connect.CodeInvalidArgument, plain, "List the game's modes with ListGames."},
	{"game_disabled", notApplied, connect.CodeFailedPrecondition, plain, "Choose another game."},
	{"unknown_session", notApplied, connect.CodeNotFound, final, "Open a session with OpenSession."},
	{"session_expired", notApplied, connect.CodeFailedPrecondition, final, "Close the session and open a new one."},
	{"session_exists", notApplied, connect.CodeFailedPrecondition, plain, "Continue the open session, or close it first."},
	{"too_many_sessions", notApplied, connect.CodeFailedPrecondition, plain, "Close another session of the wallet first."},
	{"commitment_changed", notApplied, connect.CodeFailedPrecondition, plain, "Read the wallet with commit_next, then open with that commitment and a fresh client seed."},
	{"bad_seed", notApplied, connect.CodeFailedPrecondition, plain, "Tell whoever runs the cluster: a node has opened a wrong seed."},
	{"bad_stake", notApplied, connect.CodeInvalidArgument, plain, "Send a stake the game accepts, in minor units."},
	{"stake_limit", notApplied, connect.CodeFailedPrecondition, plain, "Choose a stake inside the game's limits."},
	{"action_not_allowed", notApplied, connect.CodeInvalidArgument, plain, "Send one of the actions of the last answer's mask."},
	{"future_step", notApplied, connect.CodeFailedPrecondition, plain, "Read the next step from the session with GetWallet."},
	{"unknown_step", notApplied, connect.CodeNotFound, plain, "Read the next step from the session with GetWallet."},
	{"already_decided", unknown, connect.CodeFailedPrecondition, decided, "Ask for the step with LookUpStep. If that says the same, the operator finds it in the ledger."},
	{"too_fast", retryable, connect.CodeUnavailable, plain, "Repeat the request after a moment."},
	{"stale_evaluation", retryable, connect.CodeUnavailable, plain, repeatSoon},
	{"state_budget", retryable, connect.CodeUnavailable, plain, "Repeat the same request later; the operator can end rounds that players left."},
	{"unknown_round", notApplied, connect.CodeNotFound, plain, "List the open rounds with ListOpenRounds."},
	{"round_open", notApplied, connect.CodeFailedPrecondition, plain, "Finish the open round first."},
	{"round_frozen", notApplied, connect.CodeFailedPrecondition, plain, "Wait until the operator has resolved the round."},
	{"round_not_frozen", notApplied, connect.CodeFailedPrecondition, plain, "Leave it to its player. It can be ended once he is blocked, or its session is 30 days old."},
	{"round_not_still", notApplied, connect.CodeFailedPrecondition, plain, "Wait until nobody has played it for a day; it can be ended when its session is 30 days old."},
	{"no_strategy", notApplied, connect.CodeFailedPrecondition, plain, "Have two persons end the round by a refund or its win so far."},
	{"resolution_mismatch", notApplied, connect.CodeFailedPrecondition, plain, "Agree on one resolution."},

	// Nodes and shards.
	{"not_leader", retryable, connect.CodeUnavailable, transient, "Repeat the same request; another node leads now."},
	{"not_ready", retryable, connect.CodeUnavailable, transient, repeatSoon},
	{"unreachable", retryable, connect.CodeUnavailable, transient, repeatSoon},
	{"draining", retryable, connect.CodeUnavailable, transient, "Repeat the same request at another node."},
	{"unavailable", retryable, connect.CodeUnavailable, transient, "Repeat the same request at another node."},
	{"unresolved", unknown, connect.CodeUnavailable, transient, repeatKey},
	{"deadline", unknown, connect.CodeUnavailable, transient, repeatKey},
	{"internal", unknown, connect.CodeInternal, plain, "Repeat the request with the same key; it answers once the outcome is known."},
	{"overloaded", retryable, connect.CodeUnavailable, plain, repeatSoon},
	{"no_leader", retryable, connect.CodeUnavailable, plain, repeatSoon},
	{"not_here", retryable, connect.CodeUnavailable, plain, "Repeat the request at another node."},
	{"disk_full", retryable, connect.CodeUnavailable, plain, "Repeat the same request later; the operator has to make room on the node's disk."},
	{"shards_left", unknown, connect.CodeUnavailable, plain, "Repeat the same request until no shard is left; it is harmless where it is done already."},
	{"unsupported_version", retryable, connect.CodeUnavailable, plain, "Repeat the same request once every voter runs this release and it is activated: edgereel cluster activate."},
	{"not_initialised", retryable, connect.CodeUnavailable, plain, repeatSoon},
	{"already_initialised", notApplied, connect.CodeFailedPrecondition, plain, "Nothing is left to do: the shard is founded."},
	{"unknown_node", retryable, connect.CodeFailedPrecondition, plain, "Start the node with its configuration first."},
	{"no_majority", notApplied, connect.CodeUnavailable, plain, "Start the voters that are down, or remove those first."},
	{"not_drained", retryable, connect.CodeUnavailable, plain, repeatSoon},
	{"unknown_shard", notApplied, connect.CodeNotFound, plain, "Ask a voter of the shard."},
	{"unknown_seq", notApplied, connect.CodeNotFound, plain, "Ask for a sequence the journal holds."},
	{"journal_corrupt", notApplied, connect.CodeFailedPrecondition, plain, "Ask another voter of the shard. The node replaces a sealed segment by itself if another voter has a good copy."},
	{"archived", notApplied, connect.CodeFailedPrecondition, plain, "Give the node its archive, or ask another voter of the shard."},

	// Pushing a game.
	{"upload_busy", retryable, connect.CodeResourceExhausted, plain, repeatSoon},
	{"too_many_uploads", retryable, connect.CodeResourceExhausted, plain, repeatSoon},
	{"gate_busy", retryable, connect.CodeResourceExhausted, plain, repeatSoon},
	{"digest_mismatch", notApplied, connect.CodeFailedPrecondition, plain, "Read the file again and upload it under its SHA-256."},
	{"size_mismatch", notApplied, connect.CodeFailedPrecondition, plain, "Announce the size of the whole file with every piece."},
	{"blob_too_large", notApplied, connect.CodeFailedPrecondition, plain, "Make it smaller, or ask the operator for a higher limit."},
	{"blob_missing", retryable, connect.CodeFailedPrecondition, plain, "Upload it to the node that is asked to check it."},
	{"envelope_malformed", notApplied, connect.CodeFailedPrecondition, plain, signAgain},
	{"envelope_unsigned", notApplied, connect.CodeFailedPrecondition, plain, signAgain},
	{"envelope_payload_type", notApplied, connect.CodeFailedPrecondition, plain, signAgain},
	{"signature_invalid", notApplied, connect.CodeFailedPrecondition, plain, signAgain},
	{"module_mismatch", notApplied, connect.CodeFailedPrecondition, plain, signAgain},
	{"sheet_mismatch", notApplied, connect.CodeFailedPrecondition, plain, signAgain},
	{"manifest_mismatch", notApplied, connect.CodeFailedPrecondition, plain, "Sign what the module says of itself (edgereel studio push does)."},
	{"sheet_malformed", notApplied, connect.CodeFailedPrecondition, plain, "Correct the PAR sheet; docs/studio-guide.md shows its form."},
	{"module_too_large", notApplied, connect.CodeFailedPrecondition, plain, "Make the module smaller."},
	{"module_refused", notApplied, connect.CodeFailedPrecondition, plain, "Look at it with edgereel studio inspect, correct it and push again."},
	{"older_nodes", retryable, connect.CodeUnavailable, plain, "Push again once all nodes run this release and it is activated: edgereel cluster activate."},
	{"check_stopped", retryable, connect.CodeCanceled, plain, "Push again."},
	{"check_failed", retryable, connect.CodeUnavailable, plain, pushAgain},
	{"upload_failed", retryable, connect.CodeUnavailable, plain, pushAgain},
	{"storage_failed", retryable, connect.CodeUnavailable, plain, pushAgain},
	{"report_failed", retryable, connect.CodeUnavailable, plain, pushAgain},
	{"no_randomness", retryable, connect.CodeUnavailable, plain, pushAgain},

	// Studios and releases.
	{"unknown_studio", notApplied, connect.CodeFailedPrecondition, plain, "Add the studio's first key."},
	{"wrong_studio", notApplied, connect.CodeFailedPrecondition, plain, "Name the studio that the key belongs to."},
	{"unknown_key", notApplied, connect.CodeFailedPrecondition, plain, "Have an administrator add the key: edgereel studio keys add."},
	{"key_exists", notApplied, connect.CodeFailedPrecondition, plain, "It may sign already."},
	{"key_revoked", notApplied, connect.CodeFailedPrecondition, plain, "Sign with an active key: edgereel studio keys list shows them."},
	{"unknown_version", notApplied, connect.CodeNotFound, plain, "List the releases."},
	{"version_exists", notApplied, connect.CodeFailedPrecondition, plain, "Raise the version in the manifest, sign and push again."},
	{"rtp_changed", notApplied, connect.CodeFailedPrecondition, plain, "Give it a game id of its own, and in a family a variant of its own."},
	{"second_person_required", notApplied, connect.CodeFailedPrecondition, plain, "Let somebody else approve it."},
	{"wrong_state", notApplied, connect.CodeFailedPrecondition, plain, "Look at the release: it cannot go there from its present phase."},
	{"stale", notApplied, connect.CodeFailedPrecondition, plain, "Look at the release again."},
	{"stale_release", notApplied, connect.CodeFailedPrecondition, plain, "Move the game's release: the registry decides which build runs."},
	{"too_many", notApplied, connect.CodeFailedPrecondition, plain, "Stay below the limit that the message names."},
	{"id_reused", notApplied, connect.CodeFailedPrecondition, plain, "Use an id of its own for every operation."},
	{"module_not_spread", retryable, connect.CodeUnavailable, plain, "Repeat the request in a moment; if it goes on, start the node that took the module in, or push it again."},
	{"unknown_blob", notApplied, connect.CodeNotFound, plain, "Name the envelope, the sheet or the report of a release."},
	{"blob_unavailable", retryable, connect.CodeUnavailable, plain, "Repeat the request once the node that has it is up."},
	{"registry_unavailable", retryable, connect.CodeUnavailable, plain, "Repeat the request once a majority of the registry's voters is up."},
	{"registry_undecided", unknown, connect.CodeUnavailable, plain, "Look at the release or the studio before you repeat the request."},
}

// otherEffects has the codes that also come with another effect than in codes, and then
// do not have the general answer of that effect; see [CodeFor].
var otherEffects = []Code{
	// A shard could not prepare the request.
	{"internal", retryable, connect.CodeInternal, plain, repeatSoon},
	// A node could not encode the call that it was to forward.
	{"internal", notApplied, connect.CodeInternal, plain, "Correct the request."},
	// A node of another release does not know the call that was forwarded to it.
	{"unknown_procedure", retryable, connect.CodeUnimplemented, plain, "Finish the rolling upgrade."},
}

// unknownPath answers a URL that names no procedure of a known service.
var unknownPath = Code{"unknown_procedure", notApplied, connect.CodeNotFound, plain, callKnown}

// registryStatus is that of the registry's refusals, also where codes has another one.
const registryStatus = connect.CodeFailedPrecondition

// httpStatus has the codes whose HTTP status is not the one of their RPC code. HTTP
// libraries repeat a 429 by themselves, so it must not stand for what will never be
// taken.
var httpStatus = map[string]int{
	"wrong_method":           http.StatusMethodNotAllowed,
	"wrong_content_type":     http.StatusUnsupportedMediaType,
	"wrong_content_encoding": http.StatusUnsupportedMediaType,
	"request_too_large":      http.StatusRequestEntityTooLarge,
}
