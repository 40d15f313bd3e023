// Produces a message, reads it, stores a key and becomes the leader, all over plain HTTP.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"strings"
	"time"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// call takes the headers as name, value, name, value.
func call(method, path, body string, headers ...string) string {
	request, err := http.NewRequest(method, "http://127.0.0.1:18001/v1/"+path, strings.NewReader(body))
	check(err)
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}
	response, err := (&http.Client{Timeout: 30 * time.Second}).Do(request)
	check(err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	check(err)
	if response.StatusCode != http.StatusOK {
		log.Fatalf("%s: %s", response.Status, text)
	}
	return strings.TrimSpace(string(text))
}

func main() {
	fmt.Println(call("POST", "messages", "hello", "Idempotency-Key", "greeting-1"))
	fmt.Println(call("GET", "messages?offset=0&limit=1", ""))
	call("PUT", "kv/app/limit", "5")
	fmt.Println(call("GET", "kv/app/limit?raw", ""))

	var session struct{ ID string }
	check(json.Unmarshal([]byte(call("PUT", "session/create", `{"TTL":"15s"}`)), &session))
	for call("PUT", "kv/app/leader?acquire="+session.ID, "") != "true" {
		time.Sleep(time.Second)
		call("PUT", "session/renew/"+session.ID, "")
	}
	fmt.Println(call("POST", "messages", "I lead", "Bellwether-Lock", "app/leader", "Bellwether-Session", session.ID))
	call("PUT", "kv/app/leader?release="+session.ID, "")
	call("PUT", "session/destroy/"+session.ID, "")
}
