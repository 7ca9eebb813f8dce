package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Produces the words of stdin to an empty topic with franz-go over TLS, and prints what it reads
// back. stores holds the CA's file and, for mutual TLS, a PEM file with a key and a certificate.
func franzOverTLS(brokers []string, topic string, stores []string) {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(must(os.ReadFile(stores[0])))
	if len(stores) > 1 {
		config.Certificates = []tls.Certificate{must(tls.LoadX509KeyPair(stores[1], stores[1]))}
	}
	client := must(kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.DialTLSConfig(config),
		kgo.ConsumeTopics(topic), kgo.DefaultProduceTopic(topic),
		kgo.ProducerBatchCompression(kgo.NoCompression())))
	words := strings.Fields(string(must(io.ReadAll(os.Stdin))))
	for _, word := range words {
		check(client.ProduceSync(context.Background(), kgo.StringRecord(word)).FirstErr())
	}
	for left := len(words); left > 0; {
		fetches := client.PollFetches(context.Background())
		check(fetches.Err())
		for _, record := range fetches.Records() {
			fmt.Println(string(record.Value))
			left--
		}
	}
}
