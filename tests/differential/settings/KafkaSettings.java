// Prints Apache Kafka's table of broker settings as JSON. Each key comes with the values that Kafka
// accepts when they are added to the file named by the first argument. The other arguments are the
// values to try, besides the default and the bounds or choices of the key's validator.

import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.utils.Utils;

public class KafkaSettings {
  public static void main(String[] arguments) throws Exception {
    Properties base = Utils.loadProps(arguments[0]);
    Map<String, Object> table = new TreeMap<>();
    for (ConfigDef.ConfigKey key : KafkaConfig.configDef().configKeys().values()) {
      String fallback =
          key.hasDefault() ? ConfigDef.convertToString(key.defaultValue, key.type) : null;
      Set<String> values = new LinkedHashSet<>();
      if (fallback != null)
        values.add(fallback);
      values.addAll(namedBy(key.validator));
      values.addAll(List.of(arguments).subList(1, arguments.length));
      values.removeIf(value -> !accepts(base, key, value));
      Map<String, Object> row = new TreeMap<>(Map.of("type", key.type.name(), "values", values));
      row.put("default", fallback);
      table.put(key.name, row);
    }
    System.out.println(new ObjectMapper().writeValueAsString(table));
  }

  // A validator prints as "[1,...,9]" or "(case insensitive) [A, B]".
  static List<String> namedBy(ConfigDef.Validator validator) {
    List<String> values = new ArrayList<>();
    String text = String.valueOf(validator);
    if (!text.contains("["))
      return values;
    for (String part : text.substring(text.indexOf('[') + 1, text.lastIndexOf(']')).split(", ?")) {
      values.addAll(List.of(part, part.toLowerCase(Locale.ROOT), part.toUpperCase(Locale.ROOT)));
    }
    return values;
  }

  static boolean accepts(Properties base, ConfigDef.ConfigKey key, String value) {
    Properties properties = (Properties) base.clone();
    properties.put(key.name, value);
    try {
      ConfigDef.parseType(key.name, value, key.type); // much faster than the whole configuration
      KafkaConfig.fromProps(properties, false);
      return true;
    } catch (RuntimeException refused) {
      return false;
    }
  }
}
