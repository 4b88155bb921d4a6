// The options and the result of a cluster's `listen`.

export type SecurityProtocol = 'PLAINTEXT' | 'SSL' | 'SASL_PLAINTEXT' | 'SASL_SSL'

/**
 * A port on each broker. A client that connects through a listener is sent to the same listener of the other brokers.
 */
export interface ListenerOptions {
  /** Its key in the result's `listeners`. Default: the protocol. */
  name?: string
  /**
   * SASL needs `users`, and SSL needs `tls`. Default: the name if that is a protocol, or else what `users` and `tls`
   * offer.
   */
  protocol?: SecurityProtocol
  /**
   * The port of broker 1, where further brokers get the next ones, or a list with one for each broker. Default 0: free
   * ports.
   */
  port?: number | number[]
  /** The same as in `ListenOptions`. Default: the address that the client has used. */
  advertise?: string | string[]
}

export interface ListenOptions {
  /** The port of broker 1; broker 2 gets the next one, and so on. Default 0: any free ports. */
  port?: number
  /**
   * The address to listen on. Default '127.0.0.1' with ::1, which only programs on this machine can reach. '0.0.0.0'
   * means all addresses; a client is told the one that it has used.
   */
  host?: string
  /**
   * The address that clients are told in place of a broker's own: 'HOST', 'HOST:PORT' (further brokers get the next
   * ports), or a list with one for each broker. Default: from the config `advertised.listeners`.
   */
  advertise?: string | string[]
  /**
   * Up to 16 listeners, in place of `port` and `advertise`. Default: those of the configs `listeners`,
   * `advertised.listeners` and `listener.security.protocol.map`, or else one.
   */
  listeners?: ListenerOptions[]
  /**
   * The password of each user. The brokers then ask for a login, except on listeners without SASL: see
   * docs/node/access.md. `listen` rejects if this or `tls` would protect no port.
   */
  users?: Record<string, string>
  /** A certificate and its key, in PEM. The ports of `listen` then speak TLS, except listeners without SSL. */
  tls?: { cert: string | Uint8Array; key: string | Uint8Array }
  /** A port for the schema registry, on `host`; 0: a free one. Default: no such port. */
  registryPort?: number
  /**
   * A port for RabbitMQ's clients, on `host`; 0: a free one. This starts the queue server of 'tabmq/amqp', which has
   * the user guest with the password guest. Default: no such port, or a free one with `definitions`.
   */
  amqpPort?: number
  /** A port for RabbitMQ's management API, always on localhost; 0: a free one. Default: no such port. */
  managementPort?: number
  /**
   * Ports for ActiveMQ's clients, on `host`; 0: a free one. Without `users` they let anybody in. Default: no such
   * ports.
   */
  stompPort?: number
  /** STOMP over WebSocket. */
  stompWsPort?: number
  /** Whose destinations and headers the two STOMP ports understand. Default: 'activemq'. */
  stompDialect?: 'activemq' | 'rabbitmq'
  /** For ActiveMQ's JMS client. */
  openwirePort?: number
  /** For AMQP 1.0 in ActiveMQ's dialect, as Qpid JMS speaks it. */
  activemqAmqpPort?: number
  /**
   * The sites whose pages may use `stompWsPort` and `registryPort`, such as 'https://example.com'. Pages from this
   * machine always may.
   */
  origins?: string[]
  /** RabbitMQ's definitions, as an object or as the text of definitions.json: see `openQueues`. */
  definitions?: object | string
}

/** The addresses of the brokers on the first listener, and the URLs of the other ports that were asked for. */
export type Addresses = string[] & {
  /** The addresses of the brokers on each listener, by its name. Only `listen` sets it. */
  listeners?: Record<string, string[]>
  /** The protocol of each listener, by its name. Only `listen` sets it. */
  protocols?: Record<string, SecurityProtocol>
  /** Such as 'http://127.0.0.1:8081'. */
  registryUrl?: string
  /** Such as 'amqp://127.0.0.1:5672'. With `users`, add a login to it. */
  amqpUrl?: string
  /** Such as 'http://127.0.0.1:15672'. */
  managementUrl?: string
  /** Such as 'stomp://127.0.0.1:61613'. */
  stompUrl?: string
  /** Such as 'ws://127.0.0.1:61614'. */
  stompWsUrl?: string
  /** Such as 'tcp://127.0.0.1:61616'. */
  openwireUrl?: string
  /** Such as 'amqp://127.0.0.1:5673'. */
  activemqAmqpUrl?: string
}
