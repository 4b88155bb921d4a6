// Compares a broker's selectors with ActiveMQ's own parser, on seeded random expressions and messages:
// Selectors.java OPENWIRE_URL STOMP_PORT SEED COUNT. Prints each difference, and then what was compared.
// The JMS client refuses a wrong selector itself, so only those over STOMP, which convert strings, show a refusal.

import jakarta.jms.*;
import java.io.*;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.*;
import org.apache.activemq.ActiveMQConnectionFactory;
import org.apache.activemq.command.ActiveMQMessage;
import org.apache.activemq.filter.MessageEvaluationContext;
import org.apache.activemq.selector.SelectorParser;

public class Selectors {
    static final Object[] VALUES = {null, null, true, false, (byte) 5, (short) -3, 0, 5, 7, Integer.MAX_VALUE, 5L, 1L << 40, 2.5f, 2.5, 5.0,
        -0.0, 1e10, Double.NaN, "", "a", "ab", "a_%", "it's", "5", "5.0", " 5", "true", "한글", "a5", "a2.5"};
    static final String[] NAMES = {"a", "b", "c", "A", "JMSPriority", "JMSType", "JMSDeliveryMode", "JMSCorrelationID", "JMSXGroupSeq"};
    static final String[] NUMBERS = {"0", "1", "2", "5", "7", "5L", "0x5", "07", "2.5", "5.", ".5e1", "1E10", "2147483647", "1099511627776"};
    static final String[] STRINGS = {"''", "'a'", "'ab'", "'5'", "'5.0'", "'it''s'", "'true'", "'한글'", "'a5'", "'PERSISTENT'"};
    static final String[] PATTERNS = {"'%'", "'a%'", "'_'", "'%5%'", "'a!_!%' ESCAPE '!'", "'__'", "'%.%'", "'a!b' ESCAPE '!'", "'%' ESCAPE 'ab'"};
    static final String[] STRAY = {"(", ")", "=", "!", "\"", "'", ",", " NOT ", " NULL ", " AND ", "8", ".", "-", " /* */ ", "_", "e", "L"};
    static Random random;

    public static void main(String[] args) throws Exception {
        random = new Random(Long.parseLong(args[2]));
        var connection = new ActiveMQConnectionFactory(args[0]).createConnection();
        connection.start();
        var session = connection.createSession(false, Session.AUTO_ACKNOWLEDGE);
        var queue = session.createQueue("selectors-" + args[2]);
        var messages = new ArrayList<ActiveMQMessage>();
        for (int number = 0; number < 60; number++) {
            var message = session.createTextMessage("" + number);
            for (var name : List.of("a", "b", "c")) if (pick(VALUES) != null) message.setObjectProperty(name, pick(VALUES));
            if (random.nextBoolean()) message.setJMSType(pick(new String[] {"a", "5"}));
            session.createProducer(queue).send(message, 1 + random.nextInt(2), random.nextInt(10), 0);
            messages.add((ActiveMQMessage) message);
        }
        var stomp = new Socket("127.0.0.1", Integer.parseInt(args[1]));
        var from = new BufferedInputStream(stomp.getInputStream());
        stomp.getOutputStream().write("CONNECT\naccept-version:1.2\n\n\0".getBytes());
        frame(from);
        int refused = 0, matches = 0, others = 0;
        for (int count = Integer.parseInt(args[3]); count > 0; count--) {
            var text = new StringBuilder(condition(3));
            if (random.nextInt(6) == 0) text.insert(random.nextInt(text.length() + 1), pick(STRAY));
            for (boolean converts : new boolean[] {false, true}) {
                org.apache.activemq.filter.BooleanExpression parsed = null;
                try {
                    parsed = SelectorParser.parse((converts ? "convert_string_expressions:" : "") + text);
                } catch (InvalidSelectorException error) {
                    if (!converts) continue;
                    refused++;
                }
                Set<Integer> found = new TreeSet<>();
                if (converts) found = browse(stomp, from, queue, text.toString(), count);
                else try (var browser = session.createBrowser(queue, text.toString())) {
                    for (var all = browser.getEnumeration(); all.hasMoreElements(); ) found.add(Integer.valueOf(((TextMessage) all.nextElement()).getText()));
                }
                if ((parsed == null) != (found == null)) System.out.println("only one refuses: " + text + "; ActiveMQ: " + (parsed == null));
                for (int number = 0; parsed != null && found != null && number < messages.size(); number++) {
                    var context = new MessageEvaluationContext();
                    context.setMessageReference(messages.get(number));
                    boolean expected;
                    try {
                        expected = parsed.matches(context);
                    } catch (RuntimeException error) {
                        // With ActiveMQ this fails the producer's send.
                        continue;
                    }
                    if (expected) matches++; else others++;
                    if (expected != found.contains(number))
                        System.out.println(text + " (converts: " + converts + ") is " + expected + " for " + typed(messages.get(number)));
                }
            }
        }
        System.out.println("compared: " + refused + " refusals, " + matches + " matches, " + others + " others");
        System.exit(0);
    }

    /** Null if the selector is refused. */
    static Set<Integer> browse(Socket stomp, InputStream from, jakarta.jms.Queue queue, String selector, int id) throws Exception {
        var head = "SUBSCRIBE\nid:" + id + "\nbrowser:true\ndestination:" + queue.getQueueName() + "\nselector:" + selector;
        stomp.getOutputStream().write((head + "\n\n\0").getBytes(StandardCharsets.UTF_8));
        var found = new TreeSet<Integer>();
        for (var frame = frame(from); !frame.contains("\nbrowser:end\n"); frame = frame(from)) {
            if (frame.startsWith("ERROR")) return null;
            found.add(Integer.valueOf(frame.substring(frame.indexOf("\n\n") + 2)));
        }
        stomp.getOutputStream().write(("UNSUBSCRIBE\nid:" + id + "\nreceipt:r\n\n\0").getBytes());
        frame(from);
        return found;
    }

    static String frame(InputStream from) throws IOException {
        var frame = new ByteArrayOutputStream();
        for (int next; (next = from.read()) != 0; frame.write(next)) if (next < 0) throw new EOFException();
        return frame.toString(StandardCharsets.UTF_8).stripLeading();
    }

    static String condition(int depth) {
        var not = pick(new String[] {"", "", " NOT"});
        return switch (random.nextInt(depth == 0 ? 8 : 13)) {
            case 0, 1 -> value(depth) + pick(new String[] {" = ", " <> "}) + value(depth);
            case 2, 3 -> value(depth) + pick(new String[] {" < ", "<=", " > ", " >= "}) + number(depth);
            case 4 -> pick(NAMES) + not + " between " + number(depth) + " AND " + number(0);
            case 5 -> value(0) + not + " LIKE " + pick(PATTERNS);
            case 6 -> pick(NAMES) + not + " IN (" + pick(STRINGS) + ", " + pick(STRINGS) + ")";
            case 7 -> random.nextBoolean() ? pick(NAMES) : value(depth) + " is" + not + " Null";
            case 8 -> condition(depth - 1) + " AND " + condition(depth - 1);
            case 9 -> condition(depth - 1) + " or " + condition(depth - 1);
            case 10 -> "NOT (" + condition(depth - 1) + ")";
            case 11 -> "NOT " + condition(depth - 1);
            default -> "(" + condition(depth - 1) + ")" + pick(new String[] {"", "", " = TRUE", " IS NULL"});
        };
    }

    static String value(int depth) {
        return switch (random.nextInt(8)) {
            case 0, 1 -> pick(STRINGS);
            case 2 -> pick(new String[] {"TRUE", "false"});
            default -> number(depth);
        };
    }

    static String number(int depth) {
        return switch (random.nextInt(depth == 0 ? 5 : 8)) {
            case 0, 1, 2 -> pick(NAMES);
            case 3, 4 -> pick(NUMBERS);
            case 5 -> pick(new String[] {"-", "+"}) + "(" + number(depth - 1) + ")";
            default -> number(depth - 1) + pick(new String[] {" + ", " - ", "*", " / ", " % "}) + number(depth - 1);
        };
    }

    static String typed(ActiveMQMessage message) throws IOException {
        var typed = new TreeMap<String, String>();
        message.getProperties().forEach((name, value) -> typed.put(name, value + (value == null ? "" : " " + value.getClass().getSimpleName())));
        return typed.toString();
    }

    static <T> T pick(T[] all) {
        return all[random.nextInt(all.length)];
    }
}
