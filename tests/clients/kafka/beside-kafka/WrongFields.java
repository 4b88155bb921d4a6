// Sends each request of requests.txt with each field wrong in turn, and prints the errors in the response:
// WrongFields.java ADDRESS FILE. The cluster has one broker. See compare.mjs.
// WrongFields.java --frames FILE prints the valid requests, with which the fuzzer begins (fuzz/bodies/requests.txt).

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.*;
import com.fasterxml.jackson.databind.node.*;
import java.io.*;
import java.net.*;
import java.nio.ByteBuffer;
import java.nio.file.*;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.*;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.common.serialization.StringSerializer;

public class WrongFields {
    static final ObjectMapper JSON = new ObjectMapper()
        .enable(JsonParser.Feature.ALLOW_UNQUOTED_FIELD_NAMES, JsonParser.Feature.ALLOW_SINGLE_QUOTES);
    static final Map<String, String> words = new HashMap<>();
    static String[] address;

    public static void main(String[] args) throws Exception {
        List<List<String[]>> paragraphs = Arrays.stream(Files.readString(Path.of(args[1])).split("\n\n"))
            .filter(text -> !text.startsWith("#")).map(text -> text.lines().map(line -> line.split(" ")).toList()).toList();
        if (args[0].equals("--frames")) {
            printFrames(paragraphs);
            return;
        }
        address = args[0].split(":");
        prepare(Map.of("bootstrap.servers", args[0]));
        for (List<String[]> lines : paragraphs) {
            for (int count = 1; count <= lines.size(); count++) {
                String[] last = lines.get(count - 1);
                if (last[0].startsWith("+")) continue;
                // A coordinator may still be loading.
                String valid;
                for (int tries = 0; !(valid = attempt(lines.subList(0, count), null, null)).equals("[]") && tries < 50; tries++) Thread.sleep(200);
                System.out.printf("%s %s valid: %s%n", last[0], last[1], valid);
                Map<String, List<String>> changes = new LinkedHashMap<>();
                collect(fields(last), "", changes);
                for (var field : changes.entrySet()) {
                    for (String change : field.getValue()) {
                        String errors = attempt(lines.subList(0, count), JsonPointer.compile(field.getKey()), change);
                        if (errors != null) System.out.printf("%s %s %s %s: %s%n", last[0], last[1], field.getKey(), change, errors);
                    }
                }
            }
        }
    }

    static void prepare(Map<String, Object> config) throws Exception {
        try (Admin admin = Admin.create(config); var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            var topics = List.of(new NewTopic("fields", 1, (short) 1), new NewTopic("marked", 1, (short) 1));
            words.put("topicId", admin.createTopics(topics).topicId("fields").get().toString());
            for (int n = 0; n < 3; n++) producer.send(new ProducerRecord<>("fields", "value")).get();
        }
        // Creates the coordinators' topics.
        for (int type = 0; type < 3; type++) {
            String[] find = {"FindCoordinator", "6", "{keyType:" + type + ",coordinatorKeys:['g:$topicId:0']}"};
            attempt(List.<String[]>of(find), null, null);
        }
    }

    static JsonNode fields(String[] line) throws IOException {
        String text = line[2];
        for (var word : words.entrySet()) text = text.replace("$" + word.getKey(), word.getValue());
        return JSON.readTree(text);
    }

    /** Lists the changes to each field below `node`. */
    static void collect(JsonNode node, String path, Map<String, List<String>> changes) {
        if (node.isObject()) node.fieldNames().forEachRemaining(name -> collect(node.get(name), path + "/" + name, changes));
        else if (node.isArray()) changes.put(path, List.of("[]", "null", "twice"));
        else if (node.isBoolean()) changes.put(path, List.of(String.valueOf(!node.asBoolean())));
        // Small ids are those of other attempts.
        else if (path.endsWith("roducerId")) changes.put(path, List.of("-5", "-1", "2147483647"));
        else if (node.isNumber()) changes.put(path, List.of("-5", "-1", "0", "99", "2147483647"));
        else if (path.endsWith("topicId")) changes.put(path, List.of("zero", "unknown"));
        else changes.put(path, List.of("''", "blank", "null", "unknown", "long"));
        if (node.has(0)) collect(node.get(0), path + "/0", changes);
    }

    static void change(JsonNode fields, JsonPointer path, String change) throws IOException {
        JsonNode value = switch (change) {
            case "twice" -> JSON.createArrayNode().addAll((ArrayNode) fields.at(path)).addAll((ArrayNode) fields.at(path));
            case "zero" -> new TextNode(Uuid.ZERO_UUID.toString());
            case "unknown" -> new TextNode(Uuid.randomUuid().toString());
            case "blank" -> new TextNode(Integer.toBinaryString(new Random().nextInt()).replace('0', ' ').replace('1', '\t'));
            case "long" -> new TextNode(Uuid.randomUuid() + "(".repeat(5000));
            default -> JSON.readTree(change);
        };
        if (fields.at(path.head()) instanceof ArrayNode array) array.set(0, value);
        else ((ObjectNode) fields.at(path.head())).set(path.last().getMatchingProperty(), value);
    }

    /** Sends the requests, the last one with a change. Returns its errors, or null if the protocol can't express the change. */
    static String attempt(List<String[]> lines, JsonPointer path, String change) throws Exception {
        words.put("name", Uuid.randomUuid().toString());
        try (Socket socket = new Socket(address[0], Integer.parseInt(address[1]))) {
            socket.setSoTimeout(10_000);
            JsonNode response = null;
            for (String[] line : lines) {
                JsonNode fields = fields(line);
                if (path != null && line == lines.get(lines.size() - 1)) change(fields, path, change);
                response = ask(socket, line, fields);
                for (String word : List.of("producerId", "memberEpoch")) {
                    if (response.has(word)) words.put(word, response.get(word).asText());
                }
            }
            Set<String> errors = new TreeSet<>();
            for (String name : List.of("errorCode", "partitionErrorCode", "acknowledgeErrorCode")) {
                for (JsonNode code : response.findValues(name)) errors.add(Errors.forCode(code.shortValue()).name());
            }
            errors.remove("NONE");
            return errors.toString();
        } catch (java.lang.reflect.InvocationTargetException unfit) {
            if (path == null) throw unfit;
            return null;
        } catch (SocketTimeoutException late) {
            return "no response";
        } catch (EOFException | SocketException closed) {
            return "connection closed";
        }
    }

    static Class<?> converter(String[] line, String kind) throws Exception {
        return Class.forName("org.apache.kafka.common.message." + line[0].replace("+", "") + kind + "DataJsonConverter");
    }

    /** A request without its length. */
    static byte[] frame(String[] line, JsonNode fields) throws Exception {
        short version = Short.parseShort(line[1]);
        var body = (ApiMessage) converter(line, "Request").getMethod("read", JsonNode.class, short.class).invoke(null, fields, version);
        RequestHeader header = new RequestHeader(ApiKeys.forId(body.apiKey()), version, "", 1);
        return RequestUtils.serialize(header.data(), header.headerVersion(), body, version).array();
    }

    static JsonNode ask(Socket socket, String[] line, JsonNode fields) throws Exception {
        byte[] frame = frame(line, fields);
        socket.getOutputStream().write(ByteBuffer.allocate(4 + frame.length).putInt(frame.length).put(frame).array());
        DataInputStream input = new DataInputStream(socket.getInputStream());
        RequestHeader header = RequestHeader.parse(ByteBuffer.wrap(frame));
        ApiMessage response = AbstractResponse.parseResponse(ByteBuffer.wrap(input.readNBytes(input.readInt())), header).data();
        var write = converter(line, "Response").getMethod("write", response.getClass(), short.class);
        return (JsonNode) write.invoke(null, response, header.apiVersion());
    }

    /** One line of hex for each paragraph: each request after a byte with its length. */
    static void printFrames(List<List<String[]>> paragraphs) throws Exception {
        words.putAll(Map.of("name", "n", "producerId", "0", "memberEpoch", "1", "topicId", new Uuid(0x5454545454545454L, 0x5454545454545454L).toString()));
        for (List<String[]> lines : paragraphs) {
            for (String[] line : lines) {
                byte[] frame = frame(line, fields(line));
                System.out.printf("%02x%s", frame.length, HexFormat.of().formatHex(frame));
            }
            System.out.println();
        }
    }
}
