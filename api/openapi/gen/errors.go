package main

import (
	"cmp"
	"fmt"
	"net/http"
	"strconv"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/api"
)

const errorPrefix = "Error"

// errorResponses returns a response for each HTTP status that an error can have.
func errorResponses() object {
	// Any call can be canceled or time out, whatever its code.
	codes := map[int]string{api.Code{Status: connect.CodeCanceled}.HTTPStatus(): "", api.Code{Status: connect.CodeDeadlineExceeded}.HTTPStatus(): ""}
	for _, c := range api.Codes() {
		codes[c.HTTPStatus()] += fmt.Sprintf("\n- `%s` (%s): %s", c.Name, api.EffectWord(c.Effect), c.Hint)
	}
	responses := object{}
	for status, list := range codes {
		text := cmp.Or(http.StatusText(status), "Canceled") + "."
		if list != "" {
			text += " The usual codes and effects, across all procedures:\n" + list
		}
		responses[errorPrefix+strconv.Itoa(status)] = object{"description": text, "content": jsonContent(reference("Error"))}
	}
	return responses
}

func errorSchema() object {
	var statuses []string
	for status := connect.CodeCanceled; status <= connect.CodeUnauthenticated; status++ {
		statuses = append(statuses, status.String())
	}
	detail := object{"type": "object", "required": []string{"type", "value", "debug"}, "properties": object{
		"type":  object{"type": "string", "enum": []string{"edgereel.v1.ErrorDetail"}},
		"value": object{"type": "string", "description": "The ErrorDetail as protobuf, in base64 without padding."},
		"debug": reference("ErrorDetail"),
	}}
	return object{"type": "object", "required": []string{"code", "message", "details"}, "properties": object{
		"code":    object{"type": "string", "enum": statuses, "description": "The RPC status. Edgereel's own code is in details."},
		"message": object{"type": "string", "pattern": "^(not_applied|not_applied_retryable|unknown): [a-z0-9_]+: ", "description": "The effect, the code and a text for developers."},
		"details": object{"type": "array", "minItems": 1, "items": detail},
	}}
}
