package main

import (
	"context"
	"fmt"
	"log"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Runs two share consumers, as tests/e2e/shares/delivery_test.py describes.
func franzShare(brokers []string, topic, group string) {
	go franzWorker(brokers, topic, group, kgo.ShareMaxRecords(7), kgo.ShareMaxRecordsStrict())
	franzWorker(brokers, topic, group)
}

func franzWorker(brokers []string, topic, group string, options ...kgo.Opt) {
	var failed atomic.Bool
	ctx := context.Background()
	client := must(kgo.NewClient(append(secureFranz(options...),
		kgo.SeedBrokers(brokers...), kgo.ConsumeTopics(topic), kgo.ShareGroup(group),
		kgo.FetchMaxWait(200*time.Millisecond), kgo.MetadataMinAge(200*time.Millisecond),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			if !results.Ok() {
				log.Print(results.Error())
				failed.Store(true)
			}
		}))...))
	for {
		records := client.PollFetches(ctx).Records()
		received := time.Now().UnixMilli()
		failed.Store(false)
		var lines []string
		for _, record := range records {
			value := string(record.Value)
			for i := 0; strings.HasPrefix(value, "slow") && i < 8; i++ {
				client.MarkAcks(kgo.AckRenew, records...)
				check(client.FlushAcks(ctx))
				time.Sleep(500 * time.Millisecond)
			}
			status := kgo.AckAccept
			if strings.HasPrefix(value, "bad") {
				status = kgo.AckReject
			} else if strings.HasPrefix(value, "poison") || strings.HasPrefix(value, "flaky") && record.DeliveryCount() < 3 {
				status = kgo.AckRelease
			}
			record.Ack(status)
			lines = append(lines, fmt.Sprint(value, " ", record.DeliveryCount(), " ", received))
		}
		check(client.FlushAcks(ctx))
		for _, line := range lines {
			fmt.Println(line, !failed.Load())
		}
	}
}
