import java.nio.file.Files;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;

final class Streams extends Fixture {
  // Every instance starts with an empty state directory.
  private static KafkaStreams start(StreamsBuilder builder, String application, Object... pairs)
      throws Exception {
    Properties config = new Properties();
    config.putAll(settings("application.id", application, "state.dir",
        Files.createTempDirectory("streams").toAbsolutePath().toString(), "commit.interval.ms", 200,
        "statestore.cache.max.bytes", 0, "default.key.serde", Serdes.StringSerde.class,
        "default.value.serde", Serdes.StringSerde.class));
    config.putAll(settings(pairs));
    var streams = new KafkaStreams(builder.build(), config);
    streams.start();
    return streams;
  }

  private static void stop(KafkaStreams streams) {
    streams.close(
        CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
  }

  private static List<String> committed(String topic, int count) {
    return sorted(values(read(topic, count, "isolation.level", "read_committed")));
  }

  // Counts even and odd numbers, through a repartition topic and a changelog.
  private static StreamsBuilder counter(String input, String output) {
    var builder = new StreamsBuilder();
    builder.<String, String>stream(input)
        .groupBy((key, value) -> Integer.parseInt(value) % 2 == 0 ? "even" : "odd")
        .count()
        .toStream()
        .mapValues((key, count) -> key + count)
        .to(output);
    return builder;
  }

  // The second instance must restore the counts from the changelog.
  private static void countAcrossARestart(Object... pairs) throws Exception {
    String input = topic(2), output = topic(1), application = unique("counter");
    List<String> expected = new ArrayList<>();
    for (int round = 1; round <= 2; round++) {
      send(input, 2, numbers(0, 2));
      expected.addAll(List.of("even" + round, "odd" + round));
      try (var streams = start(counter(input, output), application, pairs)) {
        until("the counts are written", () -> {
          check(!streams.state().hasStartedOrFinishedShuttingDown(), "the application has failed");
          return offset(first(output), org.apache.kafka.clients.admin.OffsetSpec.latest())
              >= expected.size();
        });
        equal(sorted(expected), committed(output, expected.size()));
        stop(streams);
      }
    }
  }

  public static void countAndRestore() throws Exception {
    countAcrossARestart();
  }

  public static void countAndRestoreExactlyOnce() throws Exception {
    countAcrossARestart("processing.guarantee", "exactly_once_v2", "transaction.timeout.ms", 60000);
  }

  public static void streamsGroupProtocol() throws Exception {
    countAcrossARestart("group.protocol", "streams");
  }

  public static void windowedJoin() throws Exception {
    String left = topic(2), right = topic(2), output = topic(1);
    send(left, 2, numbers(0, 4));
    send(right, 2, numbers(2, 6));
    var builder = new StreamsBuilder();
    builder.<String, String>stream(left)
        .join(builder.<String, String>stream(right),
            (one, other)
                -> one + "+" + other,
            JoinWindows.ofTimeDifferenceAndGrace(Duration.ofHours(1), Duration.ofHours(1)))
        .to(output);
    try (var streams = start(builder, unique("join"))) {
      equal(List.of("2+2", "3+3"), committed(output, 2));
    }
  }

  public static void globalTable() throws Exception {
    String input = topic(1), table = topic(2, "cleanup.policy", "compact"), output = topic(1);
    send(table, 2, numbers(1, 3));
    send(input, 1, numbers(0, 3));
    var builder = new StreamsBuilder();
    builder.<String, String>stream(input)
        .join(builder.<String, String>globalTable(table),
            (key, value) -> key, (value, found) -> value + "=" + found)
        .to(output);
    try (var streams = start(builder, unique("lookup"))) {
      equal(List.of("1=1", "2=2"), committed(output, 2));
    }
  }

  public static void twoInstancesWithStandbys() throws Exception {
    String input = topic(2), output = topic(1), application = unique("standby");
    Object[] standby = {"num.standby.replicas", 1, "heartbeat.interval.ms", 500};
    try (var one = start(counter(input, output), application, standby);
        var two = start(counter(input, output), application, standby)) {
      until("both have standby tasks",
          ()
              -> java.util.stream.Stream.of(one, two).allMatch(streams
                  -> streams.state() == KafkaStreams.State.RUNNING
                      && !streams.metadataForLocalThreads()
                          .iterator()
                          .next()
                          .standbyTasks()
                          .isEmpty()));
      send(input, 2, numbers(0, 2));
      equal(List.of("even1", "odd1"), committed(output, 2));
      stop(one);
      send(input, 2, numbers(0, 2));
      equal(List.of("even1", "even2", "odd1", "odd2"), committed(output, 4));
    }
  }

  public static void applicationReset() throws Exception {
    String input = topic(1), output = topic(1), application = unique("reset");
    send(input, 1, numbers(0, 1));
    for (int run = 1; run <= 2; run++) {
      try (var streams = start(counter(input, output), application)) {
        equal(Collections.nCopies(run, "even1"), committed(output, run));
        stop(streams);
      }
      Console.run("StreamsResetter", "", "--bootstrap-server", BOOTSTRAP, "--application-id",
          application, "--input-topics", input, "--force");
    }
  }
}
