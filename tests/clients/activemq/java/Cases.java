// The program for JMS: Cases.java URL SETTLE_MS. Prints each case's name and what the broker has answered. After the line
// "crash" it waits for a line on its input, while the broker is killed and started again.

import jakarta.jms.*;
import jakarta.jms.Message;
import java.util.*;
import java.util.concurrent.*;
import org.apache.activemq.*;
import org.apache.activemq.command.ActiveMQMessage;
import org.apache.activemq.command.ActiveMQQueue;
import org.apache.activemq.command.ActiveMQTopic;

public class Cases {
    interface Body { void run() throws Exception; }

    static final int WAIT_MS = 10_000;
    static final jakarta.jms.Queue DLQ = new ActiveMQQueue("ActiveMQ.DLQ");
    static final List<Connection> open = new ArrayList<>();
    static String url;
    static long settleMs;

    public static void main(String[] args) throws Exception {
        url = args[0];
        settleMs = Long.parseLong(args[1]);
        run("each kind of message", () -> kinds(""));
        run("each kind of message, compressed", () -> kinds("jms.useCompression=true"));
        run("headers and typed properties", Cases::properties);
        run("each acknowledge mode", Cases::acknowledge);
        run("only what the program has seen is redelivered", Cases::seen);
        run("the client redelivers, then sends poison", Cases::poison);
        run("a transaction holds sends and acks", Cases::transactions);
        run("a consumer without a prefetch pulls", Cases::pull);
        run("a browser ends", Cases::browse);
        run("a string never equals a number", Cases::selectors);
        run("groups, and an exclusive consumer", Cases::groups);
        run("durable subscriptions", Cases::durable);
        run("request and reply", Cases::temporary);
        run("advisories", Cases::advisories);
        run("schedules are listed and removed", Cases::schedules);
        run("a window and asynchronous sends", Cases::window);
        run("destinations are listed and destroyed", Cases::destinations);
        run("failover through a crash", Cases::failover);
        System.exit(0);
    }

    static void kinds(String options) throws Exception {
        var session = session(options);
        var queue = session.createQueue("kinds");
        var bytes = session.createBytesMessage();
        bytes.writeBytes(new byte[] {0, -1, 2});
        var map = session.createMapMessage();
        map.setDouble("x", 1.5);
        var stream = session.createStreamMessage();
        stream.writeLong(7);
        stream.writeString("seven");
        var producer = session.createProducer(queue);
        for (var message : List.of(session.createTextMessage("a\0é한😀"), session.createTextMessage(), session.createTextMessage(""),
                session.createTextMessage("long ".repeat(100_000)), bytes, session.createBytesMessage(), map, stream,
                session.createObjectMessage(new ArrayList<>(List.of(1, 2))), session.createMessage()))
            producer.send(message);
        var consumer = session.createConsumer(queue);
        for (int count = 0; count < 10; count++) {
            var message = consumer.receive(WAIT_MS);
            Object body = message instanceof TextMessage text ? (text.getText() == null ? null : text.getText().hashCode())
                : message instanceof StreamMessage values ? values.readLong() + values.readString()
                : message instanceof BytesMessage values ? Arrays.toString(bytesOf(values))
                : message instanceof MapMessage values ? values.getObject("x")
                : message instanceof ObjectMessage object ? object.getObject() : null;
            log(message.getClass().getSimpleName(), body);
        }
    }

    static byte[] bytesOf(BytesMessage message) throws JMSException {
        var bytes = new byte[(int) message.getBodyLength()];
        message.readBytes(bytes);
        return bytes;
    }

    static void properties() throws Exception {
        var session = session("");
        var queue = session.createQueue("properties");
        var sent = session.createTextMessage("x");
        var values = new Object[] {true, (byte) -1, (short) 2, 3, 4L, 5.5f, 6.5, "seven", "s".repeat(20_000), List.of(1, "a"), Map.of("k", 2L)};
        for (int at = 0; at < values.length; at++) sent.setObjectProperty("p" + at, values[at]);
        sent.setStringProperty("CC", "nobody");
        sent.setJMSCorrelationID("c".repeat(300));
        sent.setJMSType("order");
        sent.setJMSReplyTo(session.createTopic("replies"));
        session.createProducer(queue).send(sent, DeliveryMode.NON_PERSISTENT, 7, 60_000);
        var got = session.createConsumer(queue).receive(WAIT_MS);
        for (int at = 0; at < values.length; at++) log("p" + at, values[at].toString().equals(got.getObjectProperty("p" + at).toString()),
            at < 9 ? got.getObjectProperty("p" + at).getClass().getSimpleName() : "");
        log(Collections.list((Enumeration<?>) got.getPropertyNames()).stream().map(String::valueOf).filter(name -> !name.startsWith("JMSX")).sorted().toList());
        log(got.getJMSDestination(), got.getJMSReplyTo(), got.getJMSType(), got.getJMSPriority(), got.getJMSDeliveryMode());
        log(got.getJMSMessageID().equals(sent.getJMSMessageID()), got.getJMSTimestamp() == sent.getJMSTimestamp(),
            got.getJMSExpiration() == sent.getJMSExpiration(), got.getJMSCorrelationID().length(), got.getIntProperty("JMSXDeliveryCount"));
    }

    static void acknowledge() throws Exception {
        for (int mode : new int[] {Session.AUTO_ACKNOWLEDGE, Session.DUPS_OK_ACKNOWLEDGE, Session.CLIENT_ACKNOWLEDGE, ActiveMQSession.INDIVIDUAL_ACKNOWLEDGE}) {
            var connection = connect("jms.prefetchPolicy.all=2");
            var session = connection.createSession(false, mode);
            var queue = session.createQueue("mode-" + mode);
            send(session, queue, "a b c d e f");
            var consumer = session.createConsumer(queue);
            consumer.receive(WAIT_MS);
            consumer.receive(WAIT_MS).acknowledge();
            consumer.receive(WAIT_MS);
            consumer.receive(WAIT_MS);
            consumer.close();
            connection.close();
            log(mode, rest(queue));
        }
    }

    static void seen() throws Exception {
        var queue = new ActiveMQQueue("seen");
        send(session(""), queue, "a b c");
        for (int taken : new int[] {0, 1, 2}) {
            var session = connect("").createSession(false, Session.CLIENT_ACKNOWLEDGE);
            var consumer = (ActiveMQMessageConsumer) session.createConsumer(queue);
            until(() -> consumer.getMessageSize() == 3);
            for (int count = 0; count < taken; count++) consumer.receive(WAIT_MS);
            session.close();
            open.get(open.size() - 1).close();
        }
        log(rest(queue));
    }

    static void poison() throws Exception {
        var session = connect("jms.redeliveryPolicy.initialRedeliveryDelay=0&jms.redeliveryPolicy.redeliveryDelay=0").createSession(true, 0);
        var queue = session.createQueue("poison");
        send(session, queue, "bad good");
        session.commit();
        var consumer = session.createConsumer(queue);
        for (var message = consumer.receive(WAIT_MS); ; message = consumer.receive(WAIT_MS)) {
            log(text(message));
            if (text(message).startsWith("good")) break;
            session.rollback();
        }
        session.commit();
        var dead = session("").createConsumer(DLQ).receive(WAIT_MS);
        log(((TextMessage) dead).getText(), ((ActiveMQMessage) dead).getOriginalDestination(), dead.getJMSExpiration(),
            dead.getStringProperty("dlqDeliveryFailureCause").replaceAll(" ?\\{.*", ""));
    }

    static void transactions() throws Exception {
        var connection = connect("jms.prefetchPolicy.all=10&jms.redeliveryPolicy.initialRedeliveryDelay=0");
        var session = connection.createSession(true, 0);
        var in = session.createQueue("jms-in");
        var out = session.createQueue("jms-out");
        send(session, in, "x ".repeat(50).trim());
        session.commit();
        var consumer = session.createConsumer(in);
        for (var word : List.of("rolled-back", "committed")) {
            for (int count = 0; count < 49; count++) Objects.requireNonNull(consumer.receive(WAIT_MS));
            send(session, out, word);
            if (word.equals("committed")) session.commit(); else session.rollback();
        }
        consumer.receive(WAIT_MS);
        send(session, out, "left-open");
        connection.close();
        log(rest(in), rest(out));
    }

    static void pull() throws Exception {
        var session = session("jms.prefetchPolicy.all=0");
        var queue = session.createQueue("pull");
        var consumer = session.createConsumer(queue);
        log(consumer.receiveNoWait(), consumer.receive(100));
        send(session, queue, "a b c");
        log(text(consumer.receive(WAIT_MS)), text(consumer.receive()), rest(queue));
        var later = CompletableFuture.supplyAsync(() -> { try { return text(consumer.receive()); } catch (JMSException error) { return "" + error; } });
        send(session(""), queue, "d");
        log(later.get(WAIT_MS, TimeUnit.MILLISECONDS));
    }

    static void browse() throws Exception {
        var session = session("jms.prefetchPolicy.queueBrowserPrefetch=10");
        var queue = session.createQueue("jms-browse");
        log(Collections.list((Enumeration<?>) session.createBrowser(queue).getEnumeration()).size());
        send(session, queue, "x ".repeat(100).trim());
        log(Collections.list((Enumeration<?>) session.createBrowser(queue).getEnumeration()).size(), rest(queue).size());
    }

    static void selectors() throws Exception {
        var session = session("");
        var queue = session.createQueue("jms-select");
        for (Object value : List.of("5", 5, 2.5)) {
            var message = session.createTextMessage(value.getClass().getSimpleName());
            message.setObjectProperty("n", value);
            session.createProducer(queue).send(message);
        }
        for (var selector : List.of("n = 5", "n = '5'", "n = 5 / 2", "n <> 5", "missing <> 5", "n = 0x5 OR missing = 1")) {
            var found = new ArrayList<String>();
            for (var all = session.createBrowser(queue, selector).getEnumeration(); all.hasMoreElements(); )
                found.add(((TextMessage) all.nextElement()).getText());
            log(selector, found);
        }
    }

    static void groups() throws Exception {
        var session = session("");
        var queue = session.createQueue("jms-groups");
        var consumers = List.of(session.createConsumer(queue), session.createConsumer(queue));
        for (var word : "a1 b1 a2 b2".split(" ")) {
            var message = session.createTextMessage(word);
            message.setStringProperty("JMSXGroupID", word.substring(0, 1));
            message.setIntProperty("JMSXGroupSeq", word.charAt(1) - '0');
            session.createProducer(queue).send(message);
        }
        for (var consumer : consumers)
            for (int count = 0; count < 2; count++) {
                var got = consumer.receive(WAIT_MS);
                log(text(got), got.getStringProperty("JMSXGroupID"), got.getIntProperty("JMSXGroupSeq"), got.getBooleanProperty("JMSXGroupFirstForConsumer"));
            }
        var exclusive = session.createConsumer(session.createQueue("jms-groups?consumer.exclusive=true"));
        send(session, queue, "c d");
        log(text(exclusive.receive(WAIT_MS)), text(exclusive.receive(WAIT_MS)));
    }

    static void durable() throws Exception {
        var session = session("jms.clientID=durable");
        var topic = session.createTopic("jms-durable");
        var subscriber = session.createDurableSubscriber(topic, "d", null, true);
        refused(() -> session.createDurableSubscriber(topic, "d", null, true));
        refused(() -> session.unsubscribe("d"));
        refused(() -> session("jms.clientID=durable"));
        send(session, topic, "local");
        subscriber.close();
        send(session(""), topic, "away");
        subscriber = session.createDurableSubscriber(topic, "d", null, true);
        log(text(subscriber.receive(WAIT_MS)));
        subscriber.close();
        session.unsubscribe("d");
        refused(() -> session.unsubscribe("d"));
    }

    static void temporary() throws Exception {
        var asker = session("");
        for (Destination replies : List.of(asker.createTemporaryQueue(), asker.createTemporaryTopic())) {
            var server = session("");
            var answers = asker.createConsumer(replies);
            var request = asker.createTextMessage("question");
            request.setJMSReplyTo(replies);
            asker.createProducer(asker.createQueue("jms-requests")).send(request);
            var requests = server.createConsumer(server.createQueue("jms-requests"));
            var replyTo = requests.receive(WAIT_MS).getJMSReplyTo();
            requests.close();
            send(server, replyTo, "answer");
            log(text(answers.receive(WAIT_MS)), replyTo.equals(replies));
            refused(() -> server.createConsumer(replyTo));
            answers.close();
            if (replies instanceof TemporaryQueue queue) queue.delete(); else ((TemporaryTopic) replies).delete();
            refused(() -> session("jms.watchTopicAdvisories=false").createProducer(replyTo));
        }
    }

    static void advisories() throws Exception {
        var session = session("");
        var queue = session.createQueue("advised");
        var first = session.createConsumer(queue);
        var counts = session.createConsumer(session.createTopic("ActiveMQ.Advisory.Consumer.Queue.advised"));
        var second = session.createConsumer(queue);
        first.close();
        for (int count = 0; count < 3; count++) {
            var got = (ActiveMQMessage) counts.receive(WAIT_MS);
            log(got.getJMSType(), got.getIntProperty("consumerCount"), got.getDataStructure().getClass().getSimpleName());
        }
        second.close();
        var watchers = new ArrayList<MessageConsumer>();
        for (var what : List.of("Expired", "MessageDLQd"))
            watchers.add(session.createConsumer(session.createTopic("ActiveMQ.Advisory." + what + ".Queue.advised")));
        var sent = session.createTextMessage("short-lived");
        session.createProducer(queue).send(sent, DeliveryMode.PERSISTENT, 4, 50);
        until(() -> System.currentTimeMillis() > sent.getJMSExpiration());
        log(session.createConsumer(queue).receive(200));
        for (var watcher : watchers) {
            var got = watcher.receive(WAIT_MS);
            log(got.getJMSType(), got.getJMSDestination(), sent.getJMSMessageID().equals(got.getStringProperty("orignalMessageId")));
        }
        var dead = session.createConsumer(DLQ).receive(WAIT_MS);
        log(text(dead), dead.getJMSExpiration(), dead.getLongProperty("originalExpiration") == sent.getJMSExpiration());
    }

    static void schedules() throws Exception {
        var session = session("");
        var listed = session.createTemporaryQueue();
        var consumer = session.createConsumer(listed);
        for (var property : List.of(Map.entry("AMQ_SCHEDULED_DELAY", "86400000"), Map.entry("AMQ_SCHEDULED_CRON", "0 0 1 1 *"))) {
            var message = session.createTextMessage(property.getKey());
            message.setStringProperty(property.getKey(), property.getValue());
            session.createProducer(session.createQueue("cron")).send(message);
        }
        String job = null;
        for (var action : List.of("BROWSE", "REMOVE", "BROWSE", "REMOVEALL", "BROWSE")) {
            var request = session.createMessage();
            request.setStringProperty("AMQ_SCHEDULER_ACTION", action);
            if (action.equals("REMOVE")) request.setStringProperty("scheduledJobId", job);
            request.setJMSReplyTo(listed);
            session.createProducer(session.createTopic("ActiveMQ.Scheduler.Management")).send(request);
            var lines = new TreeSet<String>();
            for (Message got; action.equals("BROWSE") && (got = consumer.receive(500)) != null; ) {
                if (got.propertyExists("AMQ_SCHEDULED_DELAY")) job = got.getStringProperty("scheduledJobId");
                lines.add(text(got) + " " + ((ActiveMQMessage) got).getOriginalDestination());
            }
            log(action, lines);
        }
    }

    static void window() throws Exception {
        var session = session("jms.useAsyncSend=true&jms.producerWindowSize=10000");
        var queue = session.createQueue("window");
        send(session, queue, ("x".repeat(3000) + " ").repeat(300).trim());
        var done = new CompletableFuture<String>();
        ((ActiveMQMessageProducer) session.createProducer(queue)).send(session.createTextMessage("last"), new AsyncCallback() {
            public void onSuccess() { done.complete("stored"); }
            public void onException(JMSException error) { done.complete("" + error); }
        });
        log(done.get(WAIT_MS, TimeUnit.MILLISECONDS), rest(queue).size());
    }

    static void destinations() throws Exception {
        var connection = (ActiveMQConnection) connect("");
        var session = connection.createSession(false, Session.AUTO_ACKNOWLEDGE);
        var queue = new ActiveMQQueue("listed");
        send(session, queue, "a");
        send(session, new ActiveMQTopic("listed"), "a");
        // The source sets four listeners on one session, which JMS allows only while nothing is delivered.
        connection.stop();
        var source = connection.getDestinationSource();
        connection.start();
        until(() -> source.getQueues().contains(queue) && source.getTopics().contains(new ActiveMQTopic("listed")));
        var consumer = session.createConsumer(queue);
        refused(() -> connection.destroyDestination(queue));
        consumer.close();
        connection.destroyDestination(queue);
        until(() -> !source.getQueues().contains(queue));
        log(rest(queue));
    }

    static void failover() throws Exception {
        var connection = new ActiveMQConnectionFactory("failover:(" + url + ")?maxReconnectDelay=200").createConnection();
        open.add(connection);
        connection.start();
        var session = connection.createSession(false, Session.AUTO_ACKNOWLEDGE);
        var transacted = connection.createSession(true, 0);
        var queue = session.createQueue("failover");
        var replies = session.createTemporaryQueue();
        var consumer = session.createConsumer(queue);
        var answers = session.createConsumer(replies);
        send(session, session.createQueue("failover-kept"), "before");
        send(transacted, queue, "open");
        log("crash");
        System.in.read();
        send(session, queue, "after");
        send(transacted, queue, "still-open");
        transacted.commit();
        for (int count = 0; count < 3; count++) log(((TextMessage) consumer.receive(WAIT_MS)).getText());
        send(session, replies, "temporary");
        log(text(answers.receive(WAIT_MS)), rest(session.createQueue("failover-kept")).size());
    }

    static void run(String name, Body body) throws Exception {
        System.out.println("## " + name);
        try {
            body.run();
        } catch (Exception error) {
            log("the case has failed:", error, Arrays.stream(error.getStackTrace()).filter(at -> at.getClassName().equals("Cases")).findFirst());
        }
        for (var connection : open) connection.close();
        open.clear();
    }

    static Connection connect(String options) throws JMSException {
        var factory = new ActiveMQConnectionFactory(url + (options.isEmpty() ? "" : "?" + options));
        factory.setTrustAllPackages(true);
        var connection = factory.createConnection();
        open.add(connection);
        connection.start();
        return connection;
    }

    static Session session(String options) throws JMSException {
        return connect(options).createSession(false, Session.AUTO_ACKNOWLEDGE);
    }

    static void send(Session session, Destination to, String words) throws JMSException {
        var producer = session.createProducer(to);
        for (var word : words.split(" ")) producer.send(session.createTextMessage(word));
    }

    /** Takes all that a queue has. */
    static List<String> rest(Destination queue) throws Exception {
        Thread.sleep(settleMs);
        var consumer = session("jms.prefetchPolicy.all=0").createConsumer(queue);
        var all = new ArrayList<String>();
        for (Message message; (message = settleMs > 0 ? consumer.receive(settleMs) : consumer.receiveNoWait()) != null; ) all.add(text(message));
        consumer.close();
        return all;
    }

    /** With the number of its delivery, if that is not the first. */
    static String text(Message message) throws JMSException {
        return ((TextMessage) message).getText() + (message.getJMSRedelivered() ? "#" + message.getIntProperty("JMSXDeliveryCount") : "");
    }

    static void refused(Body body) throws Exception {
        try {
            body.run();
            log("not refused");
        } catch (JMSException error) {
            log(error.getClass().getSimpleName(), error.getMessage().replaceAll("ID:[\\w:.-]+", "ID").replaceAll("(127.0.0.1:)\\d+", "$1"));
        }
    }

    static void until(Callable<Boolean> condition) throws Exception {
        for (long end = System.currentTimeMillis() + WAIT_MS; !condition.call(); Thread.sleep(2))
            if (System.currentTimeMillis() > end) throw new TimeoutException();
    }

    static void log(Object... parts) {
        System.out.println(String.join(" ", Arrays.stream(parts).map(String::valueOf).toList()).stripTrailing());
    }
}
