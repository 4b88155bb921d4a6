# confluent-kafka logs in with each mechanism, and manages a user: confluent.py SASL_ADDRESS SASL_SSL_ADDRESS CERTIFICATE_FILE
import logging, re, sys, time
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import (AdminClient, ScramCredentialInfo, ScramMechanism, UserScramCredentialDeletion,
                                   UserScramCredentialUpsertion)

ADDRESSES = {'SASL_PLAINTEXT': sys.argv[1], 'SASL_SSL': sys.argv[2]}
logging.disable()


def config(protocol, mechanism, user, password):
    trust = {'ssl.ca.location': sys.argv[3]} if protocol == 'SASL_SSL' else {}
    return {'bootstrap.servers': ADDRESSES[protocol], 'security.protocol': protocol, 'sasl.mechanism': mechanism,
            'sasl.username': user, 'sasl.password': password, 'logger': logging.getLogger(), **trust}


def round_trip(settings, topic):
    errors, sent = [], []
    producer = Producer({**settings, 'error_cb': errors.append})
    producer.produce(topic, b'hello', partition=0, on_delivery=lambda error, record: sent.append(record))
    while not sent:
        producer.poll(0.02)
        for error in errors:
            if error.code() == KafkaError._AUTHENTICATION:
                producer.purge()
                return re.search(r'SASL authentication error: .*?(?= \(after)', error.str())[0]
    consumer = Consumer({**settings, 'group.id': topic, 'enable.auto.commit': False, 'fetch.wait.max.ms': 10})
    consumer.assign([TopicPartition(topic, 0, sent[0].offset())])
    value = consumer.poll(30).value().decode()
    consumer.close()
    return value


def described(admin):
    try:
        infos = admin.describe_user_scram_credentials(['carol'])['carol'].result().scram_credential_infos
        return [(info.mechanism.name, info.iterations) for info in infos]
    except KafkaException as error:
        return error.args[0].str()


def alter(admin, change):
    before = described(admin)
    admin.alter_user_scram_credentials([change])['carol'].result()
    # Kafka's brokers learn of it a moment later.
    while described(admin) == before:
        time.sleep(0.02)
    print(f'{type(change).__name__}: {described(admin)}')
    for mechanism in ['SCRAM-SHA-512', 'SCRAM-SHA-256', 'PLAIN']:
        print(f'carol with {mechanism}: {round_trip(config("SASL_PLAINTEXT", mechanism, "carol", "carol-secret"), "confluent")}')


admin = AdminClient(config('SASL_PLAINTEXT', 'PLAIN', 'alice', 'alice-secret'))
for protocol in ADDRESSES:
    for mechanism in ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512']:
        for password in ['alice-secret', 'wrong']:
            print(f'{protocol} {mechanism} {password}: {round_trip(config(protocol, mechanism, "alice", password), "confluent")}')
alter(admin, UserScramCredentialUpsertion('carol', ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 8192), b'carol-secret'))
alter(admin, UserScramCredentialDeletion('carol', ScramMechanism.SCRAM_SHA_512))
