// A distributed Connect worker with exactly-once sources, driven through its REST API.

import java.io.IOException;
import java.net.URI;
import java.net.http.*;
import java.nio.file.*;
import java.util.*;
import org.apache.kafka.connect.cli.ConnectDistributed;

final class Connect extends Fixture {
  private static final HttpClient http = HttpClient.newHttpClient();
  private static final URI worker = startWorker();

  private static URI startWorker() {
    String group = unique("connect"), strings = "org.apache.kafka.connect.storage.StringConverter";
    Map<String, String> config = new HashMap<>();
    settings("group.id", group, "listeners", "http://127.0.0.1:0", "plugin.discovery",
        "service_load", "exactly.once.source.support", "enabled", "key.converter", strings,
        "value.converter", strings, "offset.flush.interval.ms", 500, "offset.storage.partitions", 2,
        "status.storage.partitions", 1)
        .forEach((key, value) -> config.put(key, value.toString()));
    for (String kind : List.of("config", "offset", "status"))
      config.put(kind + ".storage.topic", group + "-" + kind);
    return new ConnectDistributed().startConnect(config).rest().serverUrl();
  }

  // Repeats the request while the worker is starting or rebalancing.
  private static String call(String method, String path, String json, Object... arguments)
      throws Exception {
    var body = HttpRequest.BodyPublishers.ofString(json.replace('\'', '"').formatted(arguments));
    var request = HttpRequest.newBuilder(worker.resolve("/connectors/" + path))
                      .header("Content-Type", "application/json")
                      .method(method, body)
                      .build();
    var result = new StringBuilder();
    until(method + " " + path, () -> {
      var response = http.send(request, HttpResponse.BodyHandlers.ofString());
      if (response.statusCode() >= 300)
        throw new IOException(response.body());
      result.append(response.body());
      return true;
    });
    return result.toString();
  }

  private static void enter(String connector, String action, String state) throws Exception {
    call("PUT", connector + "/" + action, "");
    until(connector + " is " + state, () -> {
      String status = call("GET", connector + "/status", "");
      return status.contains(state) && (state.equals("RUNNING") || !status.contains("RUNNING"));
    });
  }

  private static Path source(String name, String topic, List<String> lines) throws Exception {
    Path file = Files.write(Files.createTempFile("source", ".txt"), lines).toAbsolutePath();
    call("PUT", name + "/config",
        "{'connector.class':'FileStreamSource','file':'%s','topic':'%s',"
            + "'exactly.once.support':'required'}",
        file, topic);
    return file;
  }

  private static Path sink(String name, String topic, String more) throws Exception {
    Path file = Files.createTempFile("sink", ".txt").toAbsolutePath();
    call("PUT", name + "/config",
        "{'connector.class':'FileStreamSink','file':'%s','topics':'%s'%s}", file, topic,
        more.replace('\'', '"'));
    return file;
  }

  private static void holds(Path file, List<String> lines) throws Exception {
    until("the sink has written", () -> Files.readAllLines(file).size() >= lines.size());
    equal(lines, Files.readAllLines(file));
  }

  private static List<String> committed(String topic, int count) {
    return values(read(topic, count, "isolation.level", "read_committed"));
  }

  public static void exactlyOnceSourceResumes() throws Exception {
    String topic = topic(1), name = unique("source");
    Path file = source(name, topic, numbers(0, 5));
    equal(numbers(0, 5), committed(topic, 5));
    enter(name, "stop", "STOPPED");
    Files.write(file, numbers(5, 10), StandardOpenOption.APPEND);
    enter(name, "resume", "RUNNING");
    equal(numbers(0, 10), committed(topic, 10));
  }

  public static void sourceOffsetsAreReset() throws Exception {
    String topic = topic(1), name = unique("source");
    source(name, topic, List.of("line"));
    committed(topic, 1);
    enter(name, "stop", "STOPPED");
    call("DELETE", name + "/offsets", "");
    enter(name, "resume", "RUNNING");
    equal(List.of("line", "line"), committed(topic, 2));
  }

  public static void sinkOffsetsAreAltered(String protocol) throws Exception {
    String topic = filled(3), name = unique("sink");
    Path file = sink(name, topic, ",'consumer.override.group.protocol':'" + protocol + "'");
    holds(file, numbers(0, 3));
    enter(name, "stop", "STOPPED");
    call("PATCH", name + "/offsets",
        "{'offsets':[{'partition':{'kafka_topic':'%s','kafka_partition':0},"
            + "'offset':{'kafka_offset':2}}]}",
        topic);
    enter(name, "resume", "RUNNING");
    holds(file, List.of("0", "1", "2", "2"));
  }

  public static void sinkWithADeadLetterTopic() throws Exception {
    String topic = topic(1), dead = topic(1);
    send(topic, 1, List.of("1", "{", "2"));
    Path file = sink(unique("sink"), topic,
        ",'value.converter':'org.apache.kafka.connect.json.JsonConverter',"
            + "'value.converter.schemas.enable':'false','errors.tolerance':'all',"
            + "'errors.deadletterqueue.topic.name':'" + dead + "'");
    holds(file, List.of("1", "2"));
    equal(List.of("{"), committed(dead, 1));
  }
}
