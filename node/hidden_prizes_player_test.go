package node_test

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/transport/play"
	"github.com/edgereel/edgereel/wallet"
)

const snoopedRounds = 36

// snooper is a player who makes every call that a player may make before each move, and uses every
// field of every response in two ways.
//
// A field with few values, such as a count, a size or a plain digest, gets a bettor who learns what
// each value meant in earlier rounds, and bets on the prize at fair odds. If the field is independent of
// the prize, the chance that the bettor ever multiplies the stake by n is at most 1/n (Ville's inequality).
//
// Values that never repeat are searched for what would confirm a guess of the step's record.
type snooper struct {
	launchCluster
	game   prizeGame
	player player
	page   *play.Client

	seen    map[string]string // the current round's values, by call and field
	bettors map[string]*bettor
	leaks   map[string]bool
	found   int
}

type bettor struct {
	bits   float64              // the logarithm of the bettor's money
	counts map[string][]float64 // by value and box
}

// winningBits is reached by luck in fewer than one of a million runs with 10,000 fields.
const winningBits = 34

func (s *snooper) gains() []string { return slices.Sorted(maps.Keys(s.leaks)) }

func (c launchCluster) snoop(t *testing.T, g prizeGame) *snooper {
	page, err := c.browse(t, launchEdge, "https://north.games.example")
	must(t, err)
	p := c.newPlayer(t, g.Manifest.ID, "eu-west", 1_000_000)
	s := &snooper{launchCluster: c, game: g, player: p, page: page, bettors: map[string]*bettor{}, leaks: map[string]bool{}}
	plays, session := c.plays(0, p), c.openSession(t, p, g.Manifest.ID, "k")
	step := &edgereelv1.PlayResponse{}
	for round := range snoopedRounds {
		s.seen = map[string]string{}
		earlier := step.GetRound()
		req := &edgereelv1.PlayRequest{Wallet: p.wallet, Session: session, Step: step.GetStep() + 1, Mode: "base", StakeMinor: prizeStakeMinor}
		var secrets []map[string][]byte
		for step = retried(t, plays.Play, req); step.GetRoundOpen(); step = returns(t, "", plays.Play, req) {
			label := fmt.Sprintf("step %d: ", len(secrets)+1)
			secrets = append(secrets, s.secretsOf(t, step.GetPosition()))
			s.noteMessage(label+"first response", step.ProtoReflect())
			s.askEverything(t, round, label, req, step, earlier)
			req = &edgereelv1.PlayRequest{Wallet: p.wallet, Session: session, Step: step.GetStep() + 1, Action: prizeNext}
			if step.GetNextActions() == 1<<prizePick {
				// To keep exploiting a proved leak would get the game suspended for overpaying.
				if req.Action = prizePick; len(s.leaks) == 0 {
					req.Choice = s.guess()
				}
			}
		}
		stakes := int(step.GetWinMinor() / prizeStakeMinor)
		s.found += min(stakes/20, 1)
		s.learn(stakes % 20)
		s.search(secrets)
	}
	t.Logf("%d fields; the prize was found in %d of %d rounds with %d boxes", len(s.bettors), s.found, snoopedRounds, g.Boxes)
	return s
}

// secretsOf returns the values of a step's record with which its player could test a guess.
func (s *snooper) secretsOf(t *testing.T, at *edgereelv1.Position) map[string][]byte {
	stream, err := s.audit(0).ReadJournal(t.Context(), &edgereelv1.ReadJournalRequest{Shard: at.GetShard(), FromSeq: at.GetShardSeq(), ToSeq: at.GetShardSeq()})
	must(t, err)
	defer stream.Close()
	page, err := stream.Receive()
	must(t, err)
	entry := page.GetEntries()[0]
	op, err := wallet.DecodeOp(entry.GetInput())
	must(t, err)
	step := op.(*wallet.Play)
	stateHash := wallet.StateHash(step.State)
	return map[string][]byte{"salt": entry.GetSalt(), "draws digest": step.DrawsDigest[:], "state hash": stateHash[:]}
}

// askEverything fills the requests of all the players' procedures by the names of their fields, so
// that it also covers those of the future. Each variation repeats the calls that it changes.
func (s *snooper) askEverything(t *testing.T, round int, label string, req *edgereelv1.PlayRequest, step *edgereelv1.PlayResponse, earlierRound string) {
	other := fmt.Sprint("other-", step.GetStep())
	common := map[string]any{
		"wallet": req.GetWallet(), "session": req.GetSession(), "step": req.GetStep(), "mode": req.GetMode(), "stake_minor": req.GetStakeMinor(), "action": req.GetAction(),
		"round": step.GetRound(), "game": s.game.Manifest.ID, "digest": step.GetModuleDigest(), "key": "k", "client_seed": "luck", "after_seq": step.GetPosition().GetWalletSeq() - 1,
	}
	for i, variation := range []map[string]any{
		nil,
		{"stale": true},
		{"commit_next": true},
		{"round": earlierRound},
		{"key": other},
		{"request_id": other, "choice": 1},
		{"step": req.GetStep() + 1, "mode": "", "stake_minor": 0, "action": prizePick, "choice": s.game.Boxes},
	} {
		for _, p := range api.Procedures() {
			if !slices.Contains(p.Roles, token.RolePlayer) {
				continue
			}
			found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(strings.Replace(p.Path[1:], "/", ".", 1)))
			must(t, err)
			method := found.(protoreflect.MethodDescriptor)
			fields, varied := maps.Clone(common), variation == nil
			for name, value := range variation {
				fields[name], varied = value, varied || method.Input().Fields().ByName(protoreflect.Name(name)) != nil
			}
			if varied {
				s.ask(t, round, fmt.Sprintf("%svariation %d of %s", label, i, method.Name()), p, method, fields)
			}
		}
	}
	// Closing another session reveals that one's seed.
	plays := s.plays(launchEdge, s.player)
	closed := returns(t, "", plays.CloseSession, &edgereelv1.CloseSessionRequest{Wallet: req.GetWallet(), Session: s.openSession(t, s.player, launchGame, other+"-game")})
	s.noteMessage(label+"another session", closed.ProtoReflect())
}

// ask uses a voter that does not lead, the edge and the edge's play stream in turn.
func (s *snooper) ask(t *testing.T, round int, label string, p api.Procedure, method protoreflect.MethodDescriptor, fields map[string]any) {
	text, err := json.Marshal(fields)
	must(t, err)
	req, res := dynamicpb.NewMessage(method.Input()), dynamicpb.NewMessage(method.Output())
	must(t, protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(text, req))
	body, err := proto.Marshal(req)
	must(t, err)
	var ok bool
	if round%3 == 2 && p.Frame != 0 {
		var status play.Status
		status, body, err = s.page.Do(t.Context(), p.Frame, s.player.token, play.Trace{}, body, nil)
		must(t, err)
		ok = status == play.StatusOK
	} else {
		url := "https://" + s.configs[[]int{2, launchEdge}[min(round%3, 1)]].Addresses.Public + p.Path
		post, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, bytes.NewReader(body))
		must(t, err)
		post.Header.Set("Content-Type", "application/proto")
		response, err := bearer{s.http, s.player.token}.RoundTrip(post)
		must(t, err)
		defer response.Body.Close()
		body, err = io.ReadAll(response.Body)
		must(t, err)
		ok = response.StatusCode == http.StatusOK
		for name, values := range response.Header {
			s.seen[label+" header "+name] = strings.Join(values, ",")
		}
	}
	s.seen[label+" size"] = fmt.Sprint(len(body))
	if !ok {
		s.seen[label+" error"] = string(body)
		return
	}
	must(t, proto.Unmarshal(body, res))
	s.noteMessage(label, res)
}

// noteMessage also notes the fields that are not set.
func (s *snooper) noteMessage(path string, m protoreflect.Message) {
	s.seen[path+" unknown fields"] = string(m.GetUnknown())
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		name, value := path+"."+string(field.Name()), m.Get(field)
		switch {
		case field.IsList():
			n := value.List().Len()
			s.seen[name+" length"] = fmt.Sprint(n)
			for j := range n {
				s.noteValue(fmt.Sprintf("%s[%d]", name, j), field, value.List().Get(j))
			}
		case field.IsMap():
			value.Map().Range(func(key protoreflect.MapKey, item protoreflect.Value) bool {
				s.noteValue(fmt.Sprintf("%s[%s]", name, key), field.MapValue(), item)
				return true
			})
		case field.Message() != nil && !m.Has(field):
			s.seen[name] = "absent"
		default:
			s.noteValue(name, field, value)
		}
	}
}

func (s *snooper) noteValue(path string, field protoreflect.FieldDescriptor, value protoreflect.Value) {
	switch {
	case field.Message() != nil:
		s.noteMessage(path, value.Message())
	case field.Kind() == protoreflect.BytesKind:
		s.seen[path] = string(value.Bytes())
	default:
		s.seen[path] = value.String()
	}
}

// guess follows the richest bettor.
func (s *snooper) guess() (box uint32) {
	most := math.Inf(-1)
	for field, value := range s.seen {
		if b := s.bettors[field]; b != nil && b.bits > most && b.counts[value] != nil {
			most, box = b.bits, uint32(slices.Index(b.counts[value], slices.Max(b.counts[value])))
		}
	}
	return box
}

// learn settles the bets of a round whose prize was in the given box.
func (s *snooper) learn(box int) {
	const prior = 0.1
	for field, value := range s.seen {
		b := s.bettors[field]
		if b == nil {
			b = &bettor{counts: map[string][]float64{}}
			s.bettors[field] = b
		}
		if b.counts[value] == nil {
			b.counts[value] = slices.Repeat([]float64{prior}, s.game.Boxes)
		}
		counts, total := b.counts[value], 0.0
		for _, n := range counts {
			total += n
		}
		if b.bits += math.Log2(float64(s.game.Boxes) * counts[box] / total); b.bits > winningBits {
			s.leaks[field+" predicts the prize"] = true
		}
		counts[box]++
	}
}

// search looks for the secrets in every value, as bytes, in hexadecimal and in base64. A proof
// is exempt from the search for digests, which those of earlier rounds can equal by chance.
func (s *snooper) search(steps []map[string][]byte) {
	for _, secrets := range steps {
		for name, secret := range secrets {
			forms := []string{string(secret), hex.EncodeToString(secret)}
			for skip := range 3 { // base64 depends on the alignment
				forms = append(forms, base64.StdEncoding.EncodeToString(secret[skip:skip+27]))
			}
			for field, value := range s.seen {
				earlierProof := name != "salt" && strings.HasSuffix(field, ".proof_json")
				if !earlierProof && slices.ContainsFunc(forms, func(form string) bool { return strings.Contains(value, form) }) {
					s.leaks[field+" has the "+name] = true
				}
			}
		}
	}
}
