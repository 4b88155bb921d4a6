// Each framework with its default settings, and with the setting that the manual advises.
import { AIOKAFKA, CELERY, CONFLUENT_KAFKA, NESTJS, PIKA, SARAMA, SPRING_JMS, SPRING_KAFKA } from './programs.mjs'

/**
 * @typedef {object} Setup
 * @property {string} name
 * @property {import('./programs.mjs').Program} program
 * @property {string[]} [args] of the app
 * @property {import('./broker.mjs').Protocol} protocol
 * @property {{ group: string } | { queue: string }} [target] for `waitFor`. A reader without a group has none
 * @property {{ client: RegExp, advice: RegExp }} [refusal] what the error of `drained` must say, because it can't see
 *   the end of the work. Without it, every wait must resolve
 * @property {object[]} [trust] for an app with the advised setting, if the broker can't see that
 * @property {boolean} [createsTopic] the app creates its topic at its start, so only `keepDefinitions` keeps it working
 * @property {number} [handlingMs]
 * @property {number} [maxPauseMs] before a round, which moves it against the client's timer for commits
 */

const KAFKA = /** @type {const} */ ({ protocol: 'kafka', target: { group: 'billing' } })
const RABBITMQ = /** @type {const} */ ({ protocol: 'amqp', target: { queue: 'orders' } })
const ACTIVEMQ = /** @type {const} */ ({ protocol: 'openwire', target: { queue: 'orders' } })

/** These clients commit every 5 s, which then falls into the last handler of about one round in four. */
const TIMED_COMMITS = { handlingMs: 1000, maxPauseMs: 4000 }

const LIBRDKAFKA_REFUSAL = { client: /'rdkafka'/, advice: /enable\.auto\.commit=false/ }
export const LIBRDKAFKA_ADVICE = ['enable.auto.commit=false']

/** @type {Setup[]} */
export const SETUPS = [
  { name: 'Spring Kafka with NewTopic', program: SPRING_KAFKA, ...KAFKA, createsTopic: true },
  { name: "Spring Kafka with the command's topic", program: SPRING_KAFKA, ...KAFKA },
  {
    name: 'Spring Kafka with topicPartitions',
    program: SPRING_KAFKA,
    args: ['--spring.profiles.active=assign'],
    ...KAFKA,
  },

  { name: 'Spring JMS', program: SPRING_JMS, ...ACTIVEMQ },
  {
    name: 'Spring JMS with a JmsTransactionManager',
    program: SPRING_JMS,
    args: ['--spring.profiles.active=transaction-manager', '--spring.jms.cache.enabled=false'],
    ...ACTIVEMQ,
  },
  {
    name: 'Spring JMS without a transaction',
    program: SPRING_JMS,
    args: ['--spring.jms.listener.session.transacted=false'],
    ...ACTIVEMQ,
    refusal: { client: /ActiveMQ|OpenWire|ID:/, advice: /sessionTransacted=true/ },
  },

  ...[
    { name: 'confluent-kafka', args: [] },
    { name: 'confluent-kafka with group.protocol=consumer', args: ['group.protocol=consumer'] },
    { name: 'confluent-kafka with assign()', args: ['--assign'] },
  ].flatMap(({ name, args }) => [
    { name, program: CONFLUENT_KAFKA, args, ...KAFKA, ...TIMED_COMMITS, refusal: LIBRDKAFKA_REFUSAL },
    {
      name: `${name}, as advised`,
      program: CONFLUENT_KAFKA,
      args: [...args, ...LIBRDKAFKA_ADVICE],
      ...KAFKA,
      trust: [KAFKA.target],
    },
  ]),

  {
    name: 'aiokafka without a group',
    program: AIOKAFKA,
    protocol: 'kafka',
    refusal: { client: /'aiokafka-/, advice: /Give it a group id/ },
  },
  {
    name: 'aiokafka with a group',
    program: AIOKAFKA,
    args: ['--group'],
    ...KAFKA,
    ...TIMED_COMMITS,
    refusal: { client: /'aiokafka-/, advice: /enable_auto_commit/ },
  },
  { name: 'aiokafka, as advised', program: AIOKAFKA, args: ['--group', '--commit'], ...KAFKA, trust: [KAFKA.target] },

  {
    name: 'aiokafka with assign(), as advised',
    program: AIOKAFKA,
    args: ['--group', '--commit', '--assign'],
    ...KAFKA,
    trust: [{ clientId: 'aiokafka-0.15.0' }],
  },

  { name: 'Sarama', program: SARAMA, ...KAFKA },
  { name: 'Sarama, as advised', program: SARAMA, args: ['-commit-interval=100ms'], ...KAFKA },

  { name: 'pika', program: PIKA, ...RABBITMQ },
  { name: 'pika with a worker that fails and reconnects', program: PIKA, args: ['--fail'], ...RABBITMQ },

  {
    name: 'Celery',
    program: CELERY,
    protocol: 'amqp',
    target: { queue: 'celery' },
    refusal: { client: /py-amqp/, advice: /task_acks_late/ },
  },
  {
    name: 'Celery, as advised',
    program: CELERY,
    args: ['--acks-late'],
    protocol: 'amqp',
    target: { queue: 'celery' },
    trust: [{ queue: 'celery' }],
  },

  { name: 'NestJS', program: NESTJS, ...RABBITMQ, refusal: { client: /amqplib/, advice: /noAck/ } },
  { name: 'NestJS, as advised', program: NESTJS, args: ['--ack'], ...RABBITMQ },
]
