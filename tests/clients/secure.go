package main

import (
	"crypto/tls"
	"crypto/x509"
	"os"

	"github.com/IBM/sarama"
	kafka "github.com/segmentio/kafka-go"
	kafkaplain "github.com/segmentio/kafka-go/sasl/plain"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

// The login of tests/harness/secure_clients.py.
const appUser, appPassword = "app", "not-a-secret"

// Nil outside secure mode.
var secureTLS = func() *tls.Config {
	directory := os.Getenv("BARNABAS_SECURE_DIRECTORY")
	if directory == "" {
		return nil
	}
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(must(os.ReadFile(directory + "/tls/ca.pem")))
	return config
}()

func init() {
	if secureTLS == nil {
		return
	}
	login := kafkaplain.Mechanism{Username: appUser, Password: appPassword}
	kafka.DefaultDialer.TLS, kafka.DefaultDialer.SASLMechanism = secureTLS, login
	kafka.DefaultTransport = &kafka.Transport{TLS: secureTLS, SASL: login}
}

func secureSarama(config *sarama.Config) {
	config.Net.TLS.Enable, config.Net.TLS.Config = secureTLS != nil, secureTLS
	config.Net.SASL.Enable, config.Net.SASL.User, config.Net.SASL.Password = secureTLS != nil, appUser, appPassword
}

func secureFranz(options ...kgo.Opt) []kgo.Opt {
	if secureTLS == nil {
		return options
	}
	return append(options, kgo.DialTLSConfig(secureTLS), kgo.SASL(plain.Auth{User: appUser, Pass: appPassword}.AsMechanism()))
}
