import java.net.URI;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.springframework.messaging.Message;
import org.springframework.messaging.converter.StringMessageConverter;
import org.springframework.messaging.simp.SimpMessagingTemplate;
import org.springframework.messaging.simp.broker.BrokerAvailabilityEvent;
import org.springframework.messaging.simp.stomp.StompBrokerRelayMessageHandler;
import org.springframework.messaging.simp.stomp.StompCommand;
import org.springframework.messaging.simp.stomp.StompHeaderAccessor;
import org.springframework.messaging.support.ExecutorSubscribableChannel;
import org.springframework.messaging.support.MessageBuilder;

/** What enableStompBrokerRelay sets up, with a browser's frames put on the inbound channel as Spring's WebSocket handler does. */
public class Relay {
  static final ExecutorSubscribableChannel inbound = new ExecutorSubscribableChannel();
  static final BlockingQueue<Message<?>> received = new LinkedBlockingQueue<>();

  public static void main(String[] args) {
    try {
      run(URI.create(args[0]));
      System.exit(0);
    } catch (Throwable error) {
      error.printStackTrace();
      System.exit(1);
    }
  }

  static void run(URI broker) throws Exception {
    var outbound = new ExecutorSubscribableChannel();
    var application = new ExecutorSubscribableChannel();
    outbound.subscribe(received::add);
    var relay = new StompBrokerRelayMessageHandler(inbound, outbound, application, List.of("/topic", "/queue", "/exchange"));
    relay.setRelayHost(broker.getHost());
    relay.setRelayPort(broker.getPort());
    var available = new CountDownLatch(1);
    relay.setApplicationEventPublisher(event -> {
      if (event instanceof BrokerAvailabilityEvent it && it.isBrokerAvailable()) available.countDown();
    });
    relay.start();
    if (!available.await(30, TimeUnit.SECONDS)) throw new IllegalStateException("the system session has not connected");
    var template = new SimpMessagingTemplate(application);
    template.setMessageConverter(new StringMessageConverter());

    send(StompCommand.CONNECT, "", "accept-version", "1.1,1.2", "heart-beat", "0,0");
    next(StompCommand.CONNECTED);
    subscribe("/exchange/amq.direct/room.2", "auto");
    subscribe("/topic/weather.*", "auto");
    subscribe("/queue/relayed", "client-individual");

    template.convertAndSend("/exchange/amq.direct/room.2", "hello");
    show("exchange");
    template.convertAndSend("/topic/weather.seoul", "rain");
    show("topic");
    template.convertAndSend("/queue/relayed", "job");
    send(StompCommand.NACK, "", "id", header(show("queue"), "ack"));
    var again = next(StompCommand.MESSAGE);
    System.out.println("> again: " + body(again) + ", redelivered " + header(again, "redelivered"));
    send(StompCommand.ACK, "", "id", header(again, "ack"));
    send(StompCommand.SEND, "hi", "destination", "/topic/weather.busan");
    show("from a client");
    send(StompCommand.SEND, "lost", "destination", "/exchange/missing/key");
    System.out.println("> error: " + header(next(StompCommand.ERROR), "message"));
    relay.stop();
  }

  static void subscribe(String destination, String ack) throws Exception {
    send(StompCommand.SUBSCRIBE, "", "id", destination, "destination", destination, "ack", ack, "receipt", "r");
    next(StompCommand.RECEIPT);
  }

  static void send(StompCommand command, String body, String... headers) {
    var frame = StompHeaderAccessor.create(command);
    frame.setSessionId("browser");
    for (int at = 0; at < headers.length; at += 2) {
      if (headers[at].equals("destination")) frame.setDestination(headers[at + 1]);
      else frame.setNativeHeader(headers[at], headers[at + 1]);
    }
    frame.setLeaveMutable(true);
    inbound.send(MessageBuilder.createMessage(body.getBytes(), frame.getMessageHeaders()));
  }

  /** Skips the heartbeats, which have no command. */
  static Message<?> next(StompCommand expected) throws Exception {
    while (true) {
      var message = received.poll(30, TimeUnit.SECONDS);
      if (message == null) throw new IllegalStateException("no " + expected + " has come");
      var command = StompHeaderAccessor.wrap(message).getCommand();
      if (command == expected) return message;
      if (command != null) throw new IllegalStateException("instead of " + expected + ": " + message + " " + body(message));
    }
  }

  static Message<?> show(String what) throws Exception {
    var message = next(StompCommand.MESSAGE);
    System.out.println("> " + what + ": " + body(message) + " at " + header(message, "destination"));
    return message;
  }

  static String header(Message<?> message, String name) {
    return StompHeaderAccessor.wrap(message).getFirstNativeHeader(name);
  }

  static String body(Message<?> message) {
    return new String((byte[]) message.getPayload());
  }
}
