package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// Logs in over TLS, produces the mechanism's name to an empty topic, and prints what it reads back.
// secret is a password or a token.
func franzWithLogin(brokers []string, topic, ca, mechanism, user, secret string) {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(must(os.ReadFile(ca)))
	login := map[string]sasl.Mechanism{
		"PLAIN":         plain.Auth{User: user, Pass: secret}.AsMechanism(),
		"SCRAM-SHA-256": scram.Auth{User: user, Pass: secret}.AsSha256Mechanism(),
		"SCRAM-SHA-512": scram.Auth{User: user, Pass: secret}.AsSha512Mechanism(),
		"OAUTHBEARER":   oauth.Auth{Token: secret}.AsMechanism(),
	}[mechanism]
	client := must(kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.DialTLSConfig(config), kgo.SASL(login),
		kgo.ConsumeTopics(topic), kgo.DefaultProduceTopic(topic)))
	check(client.Ping(context.Background()))
	check(client.ProduceSync(context.Background(), kgo.StringRecord(mechanism)).FirstErr())
	fetches := client.PollFetches(context.Background())
	check(fetches.Err())
	fmt.Println(string(fetches.Records()[0].Value))
}
