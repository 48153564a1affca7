//go:build ignore

// A client for the workloads register and tasks. Adapt the parts marked "Edit" to your service. The build tag above keeps this
// file out of your own package.
//
// ftest writes one op per line to stdin, and reads one outcome per line from stdout. Write logs to stderr.
//
//	{"f": "read", "key": 0, "value": null}    answer with the value, or nil if it was never written
//	{"f": "write", "key": 0, "value": 3}
//	{"f": "cas", "key": 0, "value": [3, 4]}   set the key to 4 only if it is 3
//	{"f": "add", "value": 7}                  tasks: submit task 7
//	{"f": "read", "value": null}              tasks: list each task once for every time that it took effect
//
// An outcome is "ok" if the op happened, "fail" if it certainly did not, and "info" if that is unknown. Never retry an
// op. For other workloads, see docs/guides/clients.md in the ftest package.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
)

type op struct {
	F          string
	Key, Value any
}

type outcome struct {
	Type  string `json:"type"`
	Value any    `json:"value"`
	Error string `json:"error,omitempty"`
}

// Edit: the method, path, and JSON body of each op. A key is an integer or a string.
func requestOf(o op) (method, path string, body any) {
	if o.F == "add" {
		return "POST", "/tasks", o.Value
	}
	if o.Key == nil {
		return "GET", "/effects", nil
	}
	path = fmt.Sprintf("/registers/%v", o.Key)
	switch o.F {
	case "read":
		return "GET", path, nil
	case "write":
		return "PUT", path, o.Value
	}
	// Edit: return an empty method if your service has no compare-and-set.
	pair := o.Value.([]any)
	return "PATCH", path, map[string]any{"from": pair[0], "to": pair[1]}
}

// Edit: the meaning of each response. Return "fail" only if nothing can have changed.
func outcomeOf(f string, status int, body []byte) (outcome, error) {
	switch {
	case f == "read" && status == 404:
		return outcome{Type: "ok", Value: nil}, nil
	case f == "cas" && (status == 404 || status == 409):
		return outcome{Type: "fail", Error: "precondition-failed"}, nil
	case status < 200 || status >= 300:
		return outcome{}, fmt.Errorf("HTTP %d", status)
	case f == "read":
		var value any
		err := json.Unmarshal(body, &value)
		return outcome{Type: "ok", Value: value}, err
	}
	return outcome{Type: "ok"}, nil
}

// A new connection for each request rules out Go's automatic retries.
var transport = &http.Transport{DisableKeepAlives: true}

func perform(o op) (outcome, error) {
	method, path, body := requestOf(o)
	if method == "" {
		return outcome{Type: "fail", Error: "not-supported"}, nil
	}
	var text []byte
	if body != nil {
		text, _ = json.Marshal(body)
	}
	request, err := http.NewRequest(method, "http://"+os.Getenv("FTEST_ENDPOINT")+path, bytes.NewReader(text))
	if err != nil {
		return outcome{}, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := transport.RoundTrip(request)
	if err != nil {
		return outcome{}, err
	}
	defer response.Body.Close()
	if text, err = io.ReadAll(response.Body); err != nil {
		return outcome{}, err
	}
	return outcomeOf(o.F, response.StatusCode, text)
}

func main() {
	ops, outcomes := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	ops.UseNumber()
	for o := (op{}); ops.Decode(&o) == nil; o = (op{}) {
		result, err := perform(o)
		if err != nil {
			result = outcome{Type: "info", Error: err.Error()}
			var network *net.OpError
			if o.F == "read" || errors.As(err, &network) && network.Op == "dial" {
				result.Type = "fail"
			}
		}
		outcomes.Encode(result)
	}
}
