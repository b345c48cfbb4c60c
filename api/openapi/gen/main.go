// Command gen is the protoc plugin that writes openapi.json. General-purpose plugins need
// HTTP annotations, and know neither the roles of procedures nor this API's errors.
package main

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/compiler/protogen"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/token"
)

type object = map[string]any

const overview = "The calls for casino operators and game clients. Every node accepts every call.\n\n" +
	"Amounts are in the minor unit of the wallet's currency. 64-bit integers are strings. " +
	"Descriptions name fields in snake_case, which requests may use too; responses always use camelCase. " +
	"A request with an unknown field is rejected, but a client must ignore unknown fields in a response.\n\n" +
	"Every error states its effect and code in `details[0].debug`. Act on the effect, not on the HTTP status. " +
	"If the effect is unknown or no response arrives, retry the identical request."

// adminScheme is the credential of SetGame, which a provider's monitoring may call to halt a game.
// It is not named after a role, because the other calls of administrators are not in the document.
const adminScheme = "administrator"

var securitySchemes = object{
	token.RoleOperator:  object{"type": "http", "scheme": "bearer", "description": "An operator token."},
	token.RolePlayer:    object{"type": "http", "scheme": "bearer", "description": "A player token from IssuePlayerToken, Redeem or Renew."},
	token.RoleLaunch:    object{"type": "http", "scheme": "bearer", "description": "The single-use code in a launch URL."},
	token.RoleRoundLink: object{"type": "http", "scheme": "bearer", "description": "The token in a URL from LinkRound."},
	adminScheme:         object{"type": "http", "scheme": "bearer", "description": "An administrator's token."},
	"signature": object{
		"type": "apiKey", "in": "header", "name": "Edgereel-Signature",
		"description": "Needed if the operator requires signed requests. A JWT for each request, signed with EdDSA, with the claims " +
			"iss, aud, iat, exp, method, path, body_sha256 and token_sha256. See docs/reference/access.md.",
	},
}

var accessNotes = map[api.Access]string{
	api.Reads:   "This call is safe to retry.",
	api.Changes: "This call may have taken effect even if its response is lost.",
	api.Keyed:   "This call has an idempotency key: a retry returns the original result.",
}

func main() {
	protogen.Options{}.Run(func(plugin *protogen.Plugin) error {
		out := json.NewEncoder(plugin.NewGeneratedFile("github.com/edgereel/edgereel/api/openapi/openapi.json", ""))
		out.SetEscapeHTML(false)
		out.SetIndent("", " ")
		return out.Encode(document(plugin.Files))
	})
}

func document(files []*protogen.File) object {
	procedures := map[string]api.Procedure{}
	for _, p := range api.Procedures() {
		procedures[p.Path] = p
	}
	paths, types := object{}, &schemas{byName: map[string]object{"Error": errorSchema()}, sparse: map[string]bool{}}
	var tags []object
	for _, file := range files {
		for _, message := range file.Messages {
			if message.Desc.Name() == "ErrorDetail" {
				types.message(message, true)
				types.byName["ErrorDetail"]["required"] = []string{"effect", "code"}
			}
		}
		for _, service := range file.Services {
			before := len(paths)
			for _, method := range service.Methods {
				if p := procedures[fmt.Sprintf("/%s/%s", service.Desc.FullName(), method.Desc.Name())]; security(p) != nil {
					paths[p.Path] = object{"post": operation(p, method, types)}
				}
			}
			if len(paths) > before {
				tags = append(tags, describe(object{"name": service.GoName}, prose(service.Comments)))
			}
		}
	}
	return object{
		"openapi": "3.0.3", "info": object{"title": "Edgereel", "version": "v1", "description": overview},
		"servers": []object{{"url": "/"}}, "tags": tags, "paths": paths,
		"components": object{"schemas": types.byName, "responses": errorResponses(), "securitySchemes": securitySchemes},
	}
}

// security returns the alternative credentials of a procedure, or nil if it is only for staff.
func security(p api.Procedure) (alternatives []object) {
	if strings.HasSuffix(p.Path, "/SetGame") {
		return []object{{adminScheme: []string{}}}
	}
	for _, role := range p.Roles {
		if securitySchemes[role] != nil {
			alternatives = append(alternatives, object{role: []string{}})
		}
	}
	if slices.Contains(p.Roles, token.RoleOperator) {
		alternatives = append(alternatives, object{token.RoleOperator: []string{}, "signature": []string{}})
	}
	return alternatives
}

func operation(p api.Procedure, method *protogen.Method, types *schemas) object {
	request, response := types.message(method.Input, true), types.message(method.Output, false)
	content, note := jsonContent, accessNotes[p.Access]
	if method.Desc.IsStreamingServer() {
		content = streamContent
		note = fmt.Sprintf("This is a Connect stream. Each JSON message follows a flag byte and a 4-byte big-endian length. "+
			"Send one %s, and read %s messages until one has the flag 2. That last message holds any Error in its field `error`, "+
			"although the HTTP status is 200.", method.Input.Desc.Name(), method.Output.Desc.Name())
	}
	responses := object{"200": object{"description": "The call succeeded.", "content": content(response)}}
	for name := range errorResponses() {
		responses[strings.TrimPrefix(name, errorPrefix)] = object{"$ref": "#/components/responses/" + name}
	}
	return object{
		"operationId": method.Parent.GoName + "_" + method.GoName, "tags": []string{method.Parent.GoName}, "summary": method.GoName,
		"description": strings.TrimSpace(prose(method.Comments) + "\n\n" + note), "security": security(p),
		"requestBody": object{"required": true, "content": content(request)}, "responses": responses,
	}
}

func jsonContent(schema object) object { return object{"application/json": object{"schema": schema}} }

func streamContent(message object) object {
	return object{"application/connect+json": object{"schema": object{"type": "string", "format": "binary"}, "x-message": message}}
}
