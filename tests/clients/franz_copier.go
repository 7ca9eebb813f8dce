package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Copies a topic exactly once with franz-go, as tests/e2e/transactions/copier.py describes.
func franzCopy(brokers []string, input, output, transactionalID string) {
	const partitions, recordsPerTransaction, abortEvery = 3, 20, 5
	ctx := context.Background()
	session := must(kgo.NewGroupTransactSession(secureFranz(
		kgo.SeedBrokers(brokers...), kgo.ConsumeTopics(input), kgo.ConsumerGroup(output),
		kgo.TransactionalID(transactionalID), kgo.TransactionTimeout(time.Minute),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(100*time.Millisecond),
		kgo.SessionTimeout(4*time.Second), kgo.HeartbeatInterval(300*time.Millisecond),
		kgo.MetadataMinAge(200*time.Millisecond), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelWarn, nil)))...))
	// Fences the previous instance now: its pending offsets would block this one's OffsetFetch.
	_, _, err := session.Client().ProducerID(ctx)
	check(err)
	for number := 1; ; {
		records := session.PollRecords(ctx, recordsPerTransaction).Records()
		if len(records) == 0 {
			continue
		}
		check(session.Begin())
		var copies []*kgo.Record
		for _, record := range records {
			partition := int32(must(strconv.Atoi(string(record.Key))) % partitions)
			copies = append(copies, &kgo.Record{Topic: output, Partition: partition, Key: record.Key, Value: record.Value})
		}
		failure := session.ProduceSync(ctx, copies...).FirstErr()
		fmt.Println("written")
		if must(session.End(ctx, kgo.TransactionEndTry(failure == nil && number%abortEvery != 0))) {
			fmt.Println("committed")
		} else {
			fmt.Println("aborted")
		}
		number++
	}
}
