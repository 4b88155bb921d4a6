// The program for Qpid JMS: Qpid.java AMQP_URL OPENWIRE_URL. Prints each case's name and what the broker has answered.

import jakarta.jms.*;
import java.util.*;
import org.apache.activemq.ActiveMQConnectionFactory;
import org.apache.qpid.jms.JmsConnectionFactory;

public class Qpid {
    interface Body { void run() throws Exception; }

    static final int WAIT_MS = 10_000;
    static final List<Connection> open = new ArrayList<>();
    static ConnectionFactory amqp, openwire;

    public static void main(String[] args) throws Exception {
        amqp = new JmsConnectionFactory(args[0]);
        var factory = new ActiveMQConnectionFactory(args[1]);
        factory.setTrustAllPackages(true);
        openwire = factory;
        run("each kind of message, within AMQP", () -> kinds(amqp, amqp, "within"));
        run("each kind of message, to OpenWire", () -> kinds(amqp, openwire, "to"));
        run("each kind of message, from OpenWire", () -> kinds(openwire, amqp, "from"));
        run("headers and properties, within AMQP", () -> properties(amqp, amqp, "within"));
        run("headers and properties, to OpenWire", () -> properties(amqp, openwire, "to"));
        run("headers and properties, from OpenWire", () -> properties(openwire, amqp, "from"));
        run("a client acknowledges and recovers", Qpid::acknowledge);
        run("a consumer without a prefetch polls", () -> poll(new JmsConnectionFactory(args[0] + "?jms.prefetchPolicy.all=0")));
        run("selectors and a browser", Qpid::browse);
        run("a transaction holds sends and acks", Qpid::transactions);
        run("durable subscriptions", Qpid::durable);
        run("request and reply", () -> { request(amqp, amqp); request(amqp, openwire); request(openwire, amqp); });
        run("a delivery delay", Qpid::delay);
        System.exit(0);
    }

    static void kinds(ConnectionFactory from, ConnectionFactory to, String name) throws Exception {
        var session = session(from);
        var bytes = session.createBytesMessage();
        bytes.writeBytes(new byte[] {0, -1, 2});
        var map = session.createMapMessage();
        map.setDouble("x", 1.5);
        map.setBytes("b", new byte[] {7});
        var stream = session.createStreamMessage();
        stream.writeLong(7);
        stream.writeString("seven");
        var messages = List.of(session.createTextMessage("aé한😀"), session.createTextMessage(), session.createTextMessage(""),
            session.createTextMessage("long ".repeat(100_000)), bytes, session.createBytesMessage(), map, stream,
            session.createObjectMessage(new ArrayList<>(List.of(1, 2))), session.createMessage());
        var producer = session.createProducer(session.createQueue("qpid-kinds-" + name));
        for (var message : messages) producer.send(message);
        var consumer = consumer(session(to), "qpid-kinds-" + name);
        for (int count = 0; count < messages.size(); count++) {
            var got = Objects.requireNonNull(consumer.receive(WAIT_MS));
            if (got instanceof TextMessage text) log("text", text.getText() == null ? null : text.getText().hashCode());
            else if (got instanceof BytesMessage) log("bytes", Arrays.toString(got.getBody(byte[].class)));
            else if (got instanceof MapMessage values) log("map", values.getObject("x"), Arrays.toString(values.getBytes("b")));
            else if (got instanceof StreamMessage values) log("stream", values.readLong(), values.readString());
            else if (got instanceof ObjectMessage object) log("object", object.getObject());
            else log("message");
        }
    }

    static void properties(ConnectionFactory from, ConnectionFactory to, String name) throws Exception {
        var session = session(from);
        var sent = session.createTextMessage("x");
        var values = new Object[] {true, (byte) -1, (short) 2, 3, 4L, 5.5f, 6.5, "seven"};
        for (int at = 0; at < values.length; at++) sent.setObjectProperty("p" + at, values[at]);
        sent.setStringProperty("JMSXGroupID", "g");
        sent.setJMSCorrelationID("c");
        sent.setJMSType("order");
        sent.setJMSReplyTo(session.createTopic("replies"));
        session.createProducer(session.createQueue("qpid-properties-" + name)).send(sent, DeliveryMode.NON_PERSISTENT, 7, 600_000);
        var got = consumer(session(to), "qpid-properties-" + name).receive(WAIT_MS);
        for (int at = 0; at < values.length; at++) values[at] = values[at].equals(got.getObjectProperty("p" + at));
        log("values and types:", Arrays.toString(values));
        log(((jakarta.jms.Queue) got.getJMSDestination()).getQueueName(), ((Topic) got.getJMSReplyTo()).getTopicName(), got.getJMSType(),
            got.getJMSCorrelationID(), got.getStringProperty("JMSXGroupID"), got.getJMSPriority(), got.getJMSDeliveryMode());
        log("id", got.getJMSMessageID().equals(sent.getJMSMessageID()), "timestamp", got.getJMSTimestamp() == sent.getJMSTimestamp(),
            "expiration", got.getJMSExpiration() == sent.getJMSExpiration(), "count", got.getIntProperty("JMSXDeliveryCount"));
    }

    static void acknowledge() throws Exception {
        var session = connect(amqp, null).createSession(Session.CLIENT_ACKNOWLEDGE);
        send(session, session.createQueue("qpid-acks"), "a b c");
        var consumer = consumer(session, "qpid-acks");
        next(consumer).acknowledge();
        next(consumer);
        session.recover();
        next(consumer);
        session.close();
        consumer = consumer(session(amqp), "qpid-acks");
        next(consumer);
        next(consumer);
    }

    static void poll(ConnectionFactory factory) throws Exception {
        var session = session(factory);
        var consumer = consumer(session, "qpid-polled");
        log(consumer.receiveNoWait(), consumer.receive(20));
        send(session, session.createQueue("qpid-polled"), "a");
        next(consumer);
    }

    static void browse() throws Exception {
        var session = session(amqp);
        var queue = session.createQueue("qpid-browsed");
        var producer = session.createProducer(queue);
        for (int price : new int[] {5, 500, 50}) {
            var message = session.createTextMessage("costs " + price);
            message.setIntProperty("price", price);
            producer.send(message);
        }
        for (var selector : new String[] {null, "price < 100"})
            try (var browser = session.createBrowser(queue, selector)) {
                var texts = new ArrayList<String>();
                for (var all = browser.getEnumeration(); all.hasMoreElements();) texts.add(((TextMessage) all.nextElement()).getText());
                log(texts);
            }
        next(session.createConsumer(queue, "price > 100"));
    }

    static void transactions() throws Exception {
        var session = connect(amqp, null).createSession(Session.SESSION_TRANSACTED);
        var out = session.createQueue("qpid-out");
        send(session(amqp), session.createQueue("qpid-in"), "order");
        var consumer = consumer(session, "qpid-in");
        next(consumer);
        send(session, out, "first");
        session.rollback();
        next(consumer);
        send(session, out, "second");
        session.commit();
        consumer.close();
        next(consumer(session(amqp), "qpid-out"));
        send(session(amqp), session.createQueue("qpid-in"), "next");
        next(consumer(session(amqp), "qpid-in"));
    }

    static void durable() throws Exception {
        var connection = connect(amqp, "qpid");
        var session = connection.createSession();
        var topic = session.createTopic("qpid-news");
        session.createDurableSubscriber(topic, "mine").close();
        refused("the same client id", () -> connect(amqp, "qpid"));
        connection.close();
        send(session(openwire), topic, "missed");
        var again = connect(amqp, "qpid").createSession();
        var consumer = again.createDurableSubscriber(topic, "mine");
        next(consumer);
        consumer.close();
        again.unsubscribe("mine");
        refused("unsubscribing again", () -> again.unsubscribe("mine"));
        refused("a shared subscription", () -> again.createSharedConsumer(topic, "shared"));
    }

    static void request(ConnectionFactory asking, ConnectionFactory answering) throws Exception {
        Session client = session(asking), server = session(answering);
        for (Destination replies : List.of(client.createTemporaryQueue(), client.createTemporaryTopic()))
            try (var answers = client.createConsumer(replies); var requests = consumer(server, "qpid-requests")) {
                var request = client.createTextMessage("ping");
                request.setJMSReplyTo(replies);
                client.createProducer(null).send(client.createQueue("qpid-requests"), request);
                var back = requests.receive(WAIT_MS).getJMSReplyTo();
                send(server, back, back instanceof TemporaryQueue ? "queue" : back instanceof TemporaryTopic ? "topic" : "other");
                next(answers);
            }
    }

    static void delay() throws Exception {
        var session = session(amqp);
        var producer = session.createProducer(session.createQueue("qpid-delayed"));
        producer.setDeliveryDelay(500);
        long start = System.currentTimeMillis();
        producer.send(session.createTextMessage("late"));
        next(consumer(session, "qpid-delayed"));
        log("not early:", System.currentTimeMillis() - start >= 450);
    }

    static void run(String name, Body body) throws Exception {
        System.out.println("# " + name);
        try {
            body.run();
        } catch (Exception error) {
            log("the case has failed:", error, Arrays.stream(error.getStackTrace()).filter(at -> at.getClassName().equals("Qpid")).findFirst());
        }
        for (var connection : open) connection.close();
        open.clear();
    }

    static void refused(String what, Body body) throws Exception {
        try {
            body.run();
            log(what + ": allowed");
        } catch (JMSException error) {
            log(what + ":", error.getClass().getSimpleName());
        }
    }

    static Connection connect(ConnectionFactory factory, String clientId) throws JMSException {
        var connection = factory.createConnection();
        open.add(connection);
        if (clientId != null) connection.setClientID(clientId);
        connection.start();
        return connection;
    }

    static Session session(ConnectionFactory factory) throws JMSException {
        return connect(factory, null).createSession(false, Session.AUTO_ACKNOWLEDGE);
    }

    static MessageConsumer consumer(Session session, String queue) throws JMSException {
        return session.createConsumer(session.createQueue(queue));
    }

    static void send(Session session, Destination to, String words) throws JMSException {
        var producer = session.createProducer(to);
        for (var word : words.split(" ")) producer.send(session.createTextMessage(word));
    }

    /** Receives a text, and logs it. */
    static Message next(MessageConsumer consumer) throws JMSException {
        var message = (TextMessage) consumer.receive(WAIT_MS);
        log(message.getText(), "delivery", message.getIntProperty("JMSXDeliveryCount"));
        return message;
    }

    static void log(Object... parts) {
        System.out.println(String.join(" ", Arrays.stream(parts).map(String::valueOf).toList()));
    }
}
