// Answers questions with Apache Avro's Java library: a line of output for each line of input, with
// tabs between the words. A response starts with "ok" or "error".
//
//   parse new|stored SCHEMA [REFERENCE]   the stored text
//   compare READER WRITER                 the kinds of incompatibility
//   read SCHEMA HEX                       the record in Avro's JSON encoding
//   write SCHEMA SEED                     a random record: as hex, as hex in sized blocks, and as
//   JSON

import java.io.*;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.*;
import org.apache.avro.*;
import org.apache.avro.generic.*;
import org.apache.avro.io.*;

public class Oracle {
  public static void main(String[] args) throws IOException {
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    var out = new PrintWriter(new OutputStreamWriter(System.out, StandardCharsets.UTF_8));
    for (String line; (line = in.readLine()) != null;) {
      try {
        out.println("ok\t" + answer(line.split("\t", -1)));
      } catch (Exception | StackOverflowError e) {
        out.println("error\t" + e.toString().replaceAll("\\s", " "));
      }
    }
    out.flush();
  }

  static String answer(String[] words) throws IOException {
    return switch (words[0]) {
      case "parse" -> parse(words);
      case "compare" -> compare(lax().parse(words[1]), lax().parse(words[2]));
      case "read" -> read(lax().parse(words[1]), HexFormat.of().parseHex(words[2]));
      case "write" -> write(lax().parse(words[1]), new Random(Long.parseLong(words[2])));
      default -> throw new Error("unknown question " + words[0]);
    };
  }

  static Schema.Parser lax() {
    return new Schema.Parser(NameValidator.NO_VALIDATION).setValidateDefaults(false);
  }

  @SuppressWarnings("deprecation")
  static String parse(String[] words) {
    var parser = words[1].equals("new") ? new Schema.Parser() : lax();
    if (words.length > 3)
      parser.parse(words[3]);
    var referenced = new ArrayList<>(parser.getTypes().values());
    return parser.parse(words[2]).toString(referenced, false);
  }

  static String compare(Schema reader, Schema writer) {
    var result = SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getResult();
    var kinds = new TreeSet<String>();
    for (var found : result.getIncompatibilities()) {
      // Java compares a missing field with the writer's record if its type is an enum with a
      // default.
      boolean maybeMissing = found.getReaderFragment().getType() == Schema.Type.ENUM
          && found.getReaderFragment().getEnumDefault() != null
          && found.getWriterFragment().getType() == Schema.Type.RECORD;
      kinds.add(maybeMissing ? "MISMATCH_OR_MISSING" : found.getType().name());
    }
    return String.join(",", kinds);
  }

  static String read(Schema schema, byte[] payload) throws IOException {
    var decoder = DecoderFactory.get().binaryDecoder(payload, null);
    var data = new GenericData().setFastReaderEnabled(false);
    var reader = new GenericDatumReader<Object>(schema, schema, data) {
      @Override
      protected Object newMap(Object old, int size) {
        return new LinkedHashMap<>(); // keeps the payload's order
      }
    };
    Object value = reader.read(null, decoder);
    if (!decoder.isEnd())
      throw new IOException("more data follows");
    return json(schema, value);
  }

  static String write(Schema schema, Random random) throws IOException {
    Object value = generate(schema, random, 0);
    var plain = new ByteArrayOutputStream();
    var blocked = new ByteArrayOutputStream();
    encode(schema, value, EncoderFactory.get().binaryEncoder(plain, null));
    encode(schema, value,
        new EncoderFactory().configureBlockSize(64).blockingBinaryEncoder(blocked, null));
    var hex = HexFormat.of();
    return String.join("\t", hex.formatHex(plain.toByteArray()),
        hex.formatHex(blocked.toByteArray()), json(schema, value));
  }

  static String json(Schema schema, Object value) throws IOException {
    var out = new ByteArrayOutputStream();
    encode(schema, value, EncoderFactory.get().jsonEncoder(schema, out));
    // The encoder prints nothing for a record that holds only empty records.
    return out.size() == 0 ? value.toString() : out.toString(StandardCharsets.UTF_8);
  }

  static void encode(Schema schema, Object value, Encoder encoder) throws IOException {
    new GenericDatumWriter<>(schema).write(value, encoder);
    encoder.flush();
  }

  static byte[] bytes(Random random, int size) {
    var bytes = new byte[size];
    random.nextBytes(bytes);
    // A decimal has several encodings if its first byte only repeats the sign.
    if (size > 0 && (bytes[0] == 0 || bytes[0] == -1))
      bytes[0] = 1;
    return bytes;
  }

  static Object generate(Schema schema, Random random, int depth) {
    int count = depth > 5 ? 0 : random.nextInt(4);
    switch (schema.getType()) {
      case BOOLEAN:
        return random.nextBoolean();
      case INT:
        return random.nextInt() >> random.nextInt(32);
      case LONG:
        return random.nextLong() >> random.nextInt(64);
      case FLOAT:
        if (random.nextInt(10) == 0)
          return Float.NaN;
        return Math.scalb(random.nextFloat(), random.nextInt(270) - 150);
      case DOUBLE:
        if (random.nextInt(10) == 0)
          return Double.NEGATIVE_INFINITY;
        return Math.scalb(random.nextGaussian(), random.nextInt(2100) - 1080);
      case BYTES:
        // Java cannot read a decimal without bytes.
        int least = "decimal".equals(schema.getProp("logicalType")) ? 1 : 0;
        return ByteBuffer.wrap(bytes(random, Math.max(least, random.nextInt(10))));
      case STRING:
        return List.of("", "NaN", "\"\\\n\u0000\u009b", "\u00e9\u65e5\ud83d\ude00")
            .get(random.nextInt(4));
      case FIXED:
        return new GenericData.Fixed(schema, bytes(random, schema.getFixedSize()));
      case ENUM:
        var symbols = schema.getEnumSymbols();
        return new GenericData.EnumSymbol(schema, symbols.get(random.nextInt(symbols.size())));
      case UNION:
        var branches = schema.getTypes();
        return generate(
            branches.get(depth > 5 ? 0 : random.nextInt(branches.size())), random, depth + 1);
      case ARRAY:
        var items = new ArrayList<Object>();
        while (items.size() < count)
          items.add(generate(schema.getElementType(), random, depth + 1));
        return items;
      case MAP:
        var entries = new LinkedHashMap<String, Object>();
        for (var key : List.of("null", "", "k").subList(0, count)) {
          entries.put(key, generate(schema.getValueType(), random, depth + 1));
        }
        return entries;
      case RECORD:
        var fields = new GenericData.Record(schema);
        for (var field : schema.getFields())
          fields.put(field.pos(), generate(field.schema(), random, depth + 1));
        return fields;
      default:
        return null;
    }
  }
}
