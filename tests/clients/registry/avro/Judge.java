// Reads two schemas a line, separated by a tab, and answers each line with JSON: whether they are valid, whether they read each
// other's data, and a random value of the first in three encodings.
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.*;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.*;
import org.apache.avro.*;
import org.apache.avro.generic.*;
import org.apache.avro.io.*;

public class Judge {
  static final Random random = new Random(1);
  static final String[] TEXTS = {"", "A", "map", "string", "null", "NaN", "\"\\\n\0", "é日本😀"};
  // Without -0.0, whose sign Java's JSON encoder drops.
  static final double[] DOUBLES = {0, 1, 0.1, Double.NaN, Double.NEGATIVE_INFINITY, Double.MAX_VALUE, Double.MIN_VALUE};

  public static void main(String[] args) throws IOException {
    var mapper = new ObjectMapper();
    for (String line : new BufferedReader(new InputStreamReader(System.in)).lines().toList())
      System.out.println(mapper.writeValueAsString(judge(line.split("\t"))));
  }

  static Map<String, Object> judge(String[] texts) throws IOException {
    Schema first, second;
    try {
      first = new Schema.Parser().setValidateDefaults(false).parse(texts[0]);
      second = new Schema.Parser().setValidateDefaults(false).parse(texts[1]);
    } catch (RuntimeException e) {
      return Map.of("invalid", e.toString());
    }
    Object value = value(first, 0);
    ByteArrayOutputStream binary = new ByteArrayOutputStream(), blocks = new ByteArrayOutputStream(), json = new ByteArrayOutputStream();
    var factory = new EncoderFactory().configureBlockSize(64);
    for (Encoder encoder : List.of(factory.binaryEncoder(binary, null), factory.blockingBinaryEncoder(blocks, null), factory.jsonEncoder(first, json))) {
      new GenericDatumWriter<>(first).write(value, encoder);
      encoder.flush();
    }
    return Map.of("verdicts", List.of(reads(first, second), reads(second, first)), "printed", first.toString(),
        "binary", binary.toByteArray(), "blocks", blocks.toByteArray(), "json", json.toString());
  }

  static boolean reads(Schema reader, Schema writer) {
    return SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getResult().getIncompatibilities().isEmpty();
  }

  /** Avro's RandomData has no extreme numbers, and does not end for every recursive type. */
  static Object value(Schema schema, int depth) {
    int count = depth > 4 ? 0 : random.nextInt(4);
    double special = DOUBLES[random.nextInt(DOUBLES.length)];
    return switch (schema.getType()) {
      case NULL -> null;
      case BOOLEAN -> random.nextBoolean();
      case INT -> random.nextInt() >> 10 * count;
      case LONG -> random.nextLong() >> 20 * count;
      case FLOAT -> count == 0 ? (float) special : Float.intBitsToFloat(random.nextInt() & ~(1 << 23));
      case DOUBLE -> count == 0 ? special : Double.longBitsToDouble(random.nextLong() & ~(1L << 52));
      case STRING -> TEXTS[random.nextInt(TEXTS.length)];
      case BYTES -> ByteBuffer.wrap(count == 0 ? bytes(0) : new BigInteger(bytes(5 * count)).toByteArray());
      case FIXED -> new GenericData.Fixed(schema, bytes(schema.getFixedSize()));
      case ENUM -> new GenericData.EnumSymbol(schema, schema.getEnumSymbols().get(count % schema.getEnumSymbols().size()));
      case UNION -> value(schema.getTypes().get(count % schema.getTypes().size()), depth);
      case ARRAY -> {
        var items = new ArrayList<>();
        while (count-- > 0) items.add(value(schema.getElementType(), depth + 1));
        yield items;
      }
      case MAP -> {
        var entries = new HashMap<>();
        while (count-- > 0) entries.put(TEXTS[random.nextInt(TEXTS.length)], value(schema.getValueType(), depth + 1));
        yield entries;
      }
      case RECORD -> {
        var record = new GenericData.Record(schema);
        for (var field : schema.getFields()) record.put(field.pos(), value(field.schema(), depth + 1));
        yield record;
      }
    };
  }

  static byte[] bytes(int length) {
    var bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }
}
