//go:build unix

package e2e

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/released"
)

// question is one of a command line, a call over HTTP and a page of the admin address.
// $name stands for what an earlier answer said.
type question struct {
	run  string // behind `edgereel`; a cluster's verbs are told of theirs
	file string // where its output goes, for a later command

	call   string // Service/Procedure, or a path that begins with /
	as     string // whose token: the operator's without a word, player, or nobody
	method string // POST without a word
	kind   string // the content type, application/json without a word
	body   string

	page string

	patient bool // the answer is to try again later, always

	until string // the question is repeated until the response contains this

	keep map[string]string // by name, where in the answer it is; PATH#NAME is a parameter of the URL at PATH
}

func (q question) String() string {
	switch {
	case q.run != "":
		return "edgereel " + q.run
	case q.page != "":
		return "GET " + q.page
	}
	return strings.Join(strings.Fields(q.method+" "+q.call+" "+q.as+" "+q.kind+" "+q.body), " ")
}

// script is somebody's program beside the cluster.
type script struct {
	c     *cluster
	http  *http.Client
	names map[string]string
}

func newScript(c *cluster) *script {
	c.t.Helper()
	roots, err := c.file.Roots()
	if err != nil {
		c.t.Fatal(err)
	}
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS13}, ForceAttemptHTTP2: true}
	c.t.Cleanup(transport.CloseIdleConnections)
	games, err := filepath.Abs("../../../games")
	if err != nil {
		c.t.Fatal(err)
	}
	release, err := filepath.Abs("testdata/release")
	if err != nil {
		c.t.Fatal(err)
	}
	s := &script{c: c, http: &http.Client{Transport: transport, Timeout: 30 * time.Second}, names: map[string]string{
		"operator": c.file.OperatorToken, "nobody": "", "games": games, "release": release, "data": c.dir,
		"next_year_ms": strconv.FormatInt(time.Now().Add(365*24*time.Hour).UnixMilli(), 10),
	}}
	if len(c.file.Players) > 0 {
		s.names["funded"] = c.file.Players[0].Wallet
	}
	return s
}

func (s *script) fill(text string) string {
	return os.Expand(text, func(name string) string {
		value, ok := s.names[name]
		if !ok {
			s.c.t.Fatalf("nothing is kept as $%s, of %s", name, text)
		}
		return value
	})
}

// later is in an answer that a program does not take for the last: a refusal that asks to
// be repeated, a node that is too busy, and a report without one.
var later = regexp.MustCompile(`not_applied_retryable: |("|edgereel: )unknown: |"unreachable":\["|"status":"failing"`)

// ask gives the answer as a program sees it.
func (s *script) ask(q question) any {
	s.c.t.Helper()
	var answer any
	said := ""
	poll.UntilOrReport(s.c.t, func() string { return q.String() + " is refused for now: " + said }, time.Minute, func() bool {
		if q.run != "" {
			answer, said = s.run(q)
		} else {
			answer, said = s.call(q)
		}
		return q.patient || !later.MatchString(said) && strings.Contains(said, q.until)
	})
	return answer
}

// askAndKeep is ask, and also stores the values that q.keep names for later questions.
func (s *script) askAndKeep(q question) any {
	s.c.t.Helper()
	answer := s.ask(q)
	for variable, path := range q.keep {
		path, parameter, inURL := strings.Cut(path, "#")
		value := answer
		for field := range strings.SplitSeq(path, ".") {
			fields, _ := value.(map[string]any)
			value = fields[field]
		}
		if value == nil {
			s.c.t.Fatalf("%s has no %s: %v", q, path, answer)
		}
		s.names[variable] = fmt.Sprint(value)
		if inURL {
			_, rest, _ := strings.Cut(s.names[variable], parameter+"=")
			s.names[variable], _, _ = strings.Cut(rest, "&")
		}
	}
	return answer
}

func (s *script) run(q question) (answer any, said string) {
	args := strings.Fields(s.fill(q.run))
	local := args[0] == "studio" && !contains([]string{"keys", "push", "releases", "show"}, args[1]) || args[0] == "version" || strings.HasPrefix(q.run, "studio keys new")
	if !local && !strings.Contains(q.run, "--target") { // a backup is read without its cluster
		args = append(args, "--cluster", filepath.Join(s.c.dir, "cluster.json"))
	}
	r := s.c.runAny(args...)
	if q.file != "" {
		write(s.c.t, filepath.Join(s.c.home, q.file), []byte(r.stdout))
	}
	told := map[string]any{"exit": r.code}
	if strings.Contains(q.run, "--json") && r.stdout != "" {
		told["prints"] = json.RawMessage(strings.ReplaceAll(r.stdout, s.c.home, "$HOME"))
	}
	return s.decode(told), r.stdout + r.stderr
}

func (s *script) call(q question) (answer any, said string) {
	t := s.c.t
	t.Helper()
	method, kind, url := "POST", "application/json", "https://"+s.c.file.Nodes[0].API+"/edgereel.v1."+q.call
	switch {
	case q.page != "":
		method, url = "GET", "http://"+s.c.file.Nodes[0].Admin+q.page
	case strings.HasPrefix(q.call, "/"):
		url = "https://" + s.c.file.Nodes[0].API + q.call
	}
	if q.method != "" {
		method = q.method
	}
	if q.kind != "" {
		kind = q.kind
	}
	body := []byte(s.fill(q.body))
	if strings.HasPrefix(kind, "application/connect+") {
		body = append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(body))), body...)
	}
	request, err := http.NewRequestWithContext(t.Context(), method, url, bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	who := "operator"
	if q.as != "" {
		who = q.as
	}
	if token := s.fill("$" + who); token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	request.Header.Set("Content-Type", kind)
	response, err := s.http.Do(request)
	if err != nil {
		t.Fatalf("%s: %v", q, err)
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatalf("%s: %v", q, err)
	}
	told := map[string]any{"status": response.StatusCode}
	switch answered := response.Header.Get("Content-Type"); {
	case strings.HasPrefix(answered, "application/json"):
		told["answer"] = json.RawMessage(content)
	case strings.HasPrefix(answered, "application/connect+json"):
		told["answer"] = frames(t, content)
	case q.page == "/metrics":
		told["answer"] = metrics(string(content))
	}
	return s.decode(told), string(content)
}

// frames are the messages of a stream; each has a flag and its length before it.
func frames(t *testing.T, content []byte) []json.RawMessage {
	t.Helper()
	var all []json.RawMessage
	for len(content) > 0 {
		if len(content) < 5 || len(content) < 5+int(binary.BigEndian.Uint32(content[1:])) {
			t.Fatalf("a stream ends within a message: %q", content)
		}
		end := 5 + binary.BigEndian.Uint32(content[1:])
		all, content = append(all, content[5:end]), content[end:]
	}
	return all
}

// metrics are the names that dashboards ask for, with their types.
func metrics(page string) map[string]string {
	types := map[string]string{}
	for line := range strings.Lines(page) {
		if name, ours := strings.CutPrefix(line, "# TYPE edgereel_"); ours {
			name, kind, _ := strings.Cut(strings.TrimSpace(name), " ")
			types[name] = kind
		}
	}
	return types
}

// decode gives what was told as a program decodes it.
func (s *script) decode(told map[string]any) any {
	s.c.t.Helper()
	b, err := json.Marshal(told)
	if err != nil {
		s.c.t.Fatalf("%v in %v", err, told)
	}
	answer := released.Decode(s.c.t, b)
	shorten(answer)
	return answer
}

// shorten leaves of errors what programs read: the effect and the code, not the sentences
// for people.
func shorten(answer any) {
	switch answer := answer.(type) {
	case []any:
		for _, element := range answer {
			shorten(element)
		}
	case map[string]any:
		if message, ok := answer["message"].(string); ok && answer["code"] != nil {
			parts := strings.SplitN(message, ": ", 3)
			answer["message"] = strings.Join(parts[:min(2, len(parts))], ": ")
		}
		if answer["type"] == "edgereel.v1.ErrorDetail" {
			delete(answer, "value") // the same again as protobuf
		}
		delete(answer, "hint")
		for _, value := range answer {
			shorten(value)
		}
	}
}
