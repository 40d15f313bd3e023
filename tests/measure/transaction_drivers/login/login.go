// Package login lets the drivers of franz-go log in by OAUTHBEARER.
package login

import (
	"context"
	"encoding/json"
	"net/http"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
)

func fetchJWT(context.Context) (oauth.Auth, error) {
	response, err := http.Get(os.Getenv("TOKEN_URL"))
	if err != nil {
		return oauth.Auth{}, err
	}
	defer response.Body.Close()
	var fields struct {
		AccessToken string `json:"access_token"`
	}
	err = json.NewDecoder(response.Body).Decode(&fields)
	return oauth.Auth{Token: fields.AccessToken}, err
}

// ByJWT returns the options with which a client fetches its JWTs from TOKEN_URL, if that variable is set.
func ByJWT() []kgo.Opt {
	if os.Getenv("TOKEN_URL") == "" {
		return nil
	}
	return []kgo.Opt{kgo.SASL(oauth.Oauth(fetchJWT))}
}
