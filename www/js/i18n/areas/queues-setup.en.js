// What is wrong with a setup of queues.
export default {
  'setup.wrong': 'The setup is wrong at {place}. {reason}',
  'setup.text': 'It must be a text of at most {max} bytes.',
  'setup.whole': 'It must be a whole number from {min} to {max}.',
  'setup.oneOf': 'It must be one of these values: {values}.',
  'setup.object': 'It must be an object.',
  'setup.list': 'It must be a list of at most {max} entries.',
  'setup.table': 'It may have at most {max} entries.',
  'setup.large': 'It may have at most {max} characters of JSON.',
  'setup.unknown': 'This version of the page does not know the field.',
  'setup.empty': 'A name must not be empty.',
  'setup.destination': 'The name of a destination must not contain a comma, :// or a wildcard.',
  'setup.reserved': 'STOMP reserves these names: {names}.',
  'setup.bindings': 'Only a consumer with a temporary queue can have bindings of its own.',
  'setup.durable': 'Only a subscription to a topic can be durable.',
  'setup.missing.queue': 'The setup has no queue named “{name}”.',
  'setup.missing.exchange': 'The setup has no exchange named “{name}”.',
  'setup.twice': 'Two clients have the name “{name}”.',
  'setup.arrayHeader':
    'The headers CC and BCC must be arrays of routing keys, which Play can’t send. Use another name, or send the message from Code.',
  'setup.serverNamed':
    'These queues were left out with their bindings and consumers, because only the broker can give a queue such a name: {names}.',
  'setup.inexact': 'JSON can’t hold these arguments exactly, so their values are different in the setup: {names}.',
}
