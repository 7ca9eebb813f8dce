package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
)

// For each name on stdin, registers a JSON schema, prints its id and produces a record. At the end
// of stdin it consumes the topic, and prints the name in each record.
func franzSchemas(brokers []string, topic, urls string) {
	ctx := context.Background()
	options := []sr.ClientOpt{sr.URLs(strings.Split(urls, ",")...)}
	if secureTLS != nil {
		options = append(options, sr.DialTLSConfig(secureTLS), sr.BasicAuth(appUser, appPassword))
	}
	registry := must(sr.NewClient(options...))
	client := must(kgo.NewClient(secureFranz(kgo.SeedBrokers(brokers...), kgo.DefaultProduceTopic(topic),
		kgo.MetadataMinAge(100*time.Millisecond))...))
	var header sr.ConfluentHeader

	left := 0
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); left++ {
		text := fmt.Sprintf(`{"type":"string","description":%q}`, lines.Text())
		id := must(registry.CreateSchema(ctx, topic+"-value", sr.Schema{Schema: text, Type: sr.TypeJSON})).ID
		fmt.Println(id)
		value := append(must(header.AppendEncode(nil, id, nil)), must(json.Marshal(lines.Text()))...)
		check(client.ProduceSync(ctx, kgo.SliceRecord(value)).FirstErr())
	}

	client.AddConsumeTopics(topic)
	for left > 0 {
		fetches := client.PollFetches(ctx)
		check(fetches.Err())
		for _, record := range fetches.Records() {
			id, payload, err := header.DecodeID(record.Value)
			check(err)
			var name string
			check(json.Unmarshal(payload, &name))
			if text := must(registry.SchemaByID(ctx, id)).Schema; !strings.Contains(text, `"`+name+`"`) {
				check(fmt.Errorf("record %s has the schema %s", name, text))
			}
			fmt.Println(name)
			left--
		}
	}
}
