// A JMS client that a test drives: Driven.java URL. Each line of its input gets one line of JSON.
//
//   send ADDRESS KIND     sends a message with each header, and a property of each type; prints its id and times
//   subscribe TOPIC NAME  makes a durable subscription of the client "jms", from which `receive TOPIC` takes
//   receive ADDRESS       prints the next message

import jakarta.jms.*;
import java.io.*;
import java.util.*;
import java.util.stream.Collectors;
import org.apache.activemq.ActiveMQConnectionFactory;
import org.apache.activemq.command.ActiveMQDestination;

public class Driven {
    static final Map<String, MessageConsumer> consumers = new HashMap<>();
    static Session session;

    public static void main(String[] args) throws Exception {
        var factory = new ActiveMQConnectionFactory(args[0]);
        factory.setTrustedPackages(List.of("java.lang"));
        try (var connection = factory.createConnection()) {
            connection.setClientID("jms");
            connection.start();
            session = connection.createSession();
            var input = new BufferedReader(new InputStreamReader(System.in));
            for (String line; (line = input.readLine()) != null; ) System.out.println(json(answer(line.split(" "))));
        }
    }

    static Object answer(String[] words) throws JMSException {
        if (words[0].equals("send")) return send(destination(words[1]), words[2]);
        if (words[0].equals("subscribe")) {
            consumers.put(words[1], session.createDurableSubscriber((Topic) destination(words[1]), words[2]));
            return null;
        }
        if (!consumers.containsKey(words[1])) consumers.put(words[1], session.createConsumer(destination(words[1])));
        var message = consumers.get(words[1]).receive(10_000);
        return message == null ? null : shown(message);
    }

    static Destination destination(String address) {
        return ActiveMQDestination.createDestination(address, ActiveMQDestination.QUEUE_TYPE);
    }

    static Object send(Destination to, String kind) throws JMSException {
        var message = create(kind);
        message.setJMSCorrelationID("c-1");
        message.setJMSType("order");
        message.setJMSReplyTo(destination("topic://answers"));
        message.setBooleanProperty("flag", true);
        message.setByteProperty("tiny", (byte) -8);
        message.setShortProperty("small", (short) 16);
        message.setIntProperty("count", 32);
        message.setLongProperty("large", 1L << 40);
        message.setFloatProperty("share", 0.5f);
        message.setDoubleProperty("price", 2.25);
        message.setStringProperty("city", "서울");
        if (kind.equals("json")) message.setStringProperty("content-type", "application/json");
        session.createProducer(to).send(message, DeliveryMode.PERSISTENT, 7, 3_600_000);
        return Map.of("id", message.getJMSMessageID(), "timestamp", message.getJMSTimestamp(), "expires", message.getJMSExpiration());
    }

    static Message create(String kind) throws JMSException {
        switch (kind) {
            case "bytes":
                var bytes = session.createBytesMessage();
                bytes.writeBytes(new byte[] {0, -1, 2});
                return bytes;
            case "map":
                var map = session.createMapMessage();
                map.setInt("n", 7);
                return map;
            case "stream":
                var stream = session.createStreamMessage();
                stream.writeInt(7);
                return stream;
            case "object":
                return session.createObjectMessage(7);
            default:
                return session.createTextMessage("\"é한😀\"");
        }
    }

    static Object shown(Message message) throws JMSException {
        var properties = new TreeMap<String, Object>();
        for (var names = message.getPropertyNames(); names.hasMoreElements(); ) {
            var name = (String) names.nextElement();
            var value = message.getObjectProperty(name);
            properties.put(name, value.getClass().getSimpleName() + " " + value);
        }
        var fields = new TreeMap<String, Object>();
        fields.put("body", bodyOf(message));
        fields.put("destination", message.getJMSDestination());
        fields.put("persistent", message.getJMSDeliveryMode() == DeliveryMode.PERSISTENT);
        fields.put("priority", message.getJMSPriority());
        fields.put("id", message.getJMSMessageID());
        fields.put("correlationId", message.getJMSCorrelationID());
        fields.put("type", message.getJMSType());
        fields.put("replyTo", message.getJMSReplyTo());
        fields.put("timestamp", message.getJMSTimestamp());
        fields.put("expires", message.getJMSExpiration());
        fields.put("properties", properties);
        return fields;
    }

    static String bodyOf(Message message) throws JMSException {
        if (message instanceof TextMessage text) return "text " + text.getText();
        if (message instanceof MapMessage map) return "map " + map.getInt("n");
        if (message instanceof StreamMessage stream) return "stream " + stream.readInt();
        if (message instanceof ObjectMessage object) return "object " + object.getObject();
        var bytes = new byte[(int) ((BytesMessage) message).getBodyLength()];
        ((BytesMessage) message).readBytes(bytes);
        return "bytes " + HexFormat.of().formatHex(bytes);
    }

    static String json(Object value) {
        if (value == null || value instanceof Number || value instanceof Boolean) return String.valueOf(value);
        if (value instanceof Map<?, ?> map)
            return map.entrySet().stream().map(entry -> json(entry.getKey()) + ":" + json(entry.getValue()))
                .collect(Collectors.joining(",", "{", "}"));
        return value.toString().chars().mapToObj("\\u%04x"::formatted).collect(Collectors.joining("", "\"", "\""));
    }
}
