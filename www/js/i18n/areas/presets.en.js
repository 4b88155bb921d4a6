export default {
  'preset.title': 'Presets',
  'preset.safety.kafka': 'Each preset has a topic of its own, so your other topics stay as they are.',
  'preset.safety.rabbitmq': 'Each preset has a virtual host of its own, so what you have built stays where it is.',
  'preset.safety.activemq': 'If you have built something, you will be asked whether to keep it.',
  'preset.name.cafe': 'Café',
  'preset.name.hello': '1. Hello world',
  'preset.name.work': '2. Work queue',
  'preset.name.fanout': '3. Publish/subscribe',
  'preset.name.routing': '4. Routing',
  'preset.name.topics': '5. Topics',
  'preset.name.rpc': '6. RPC',
  'preset.systems': 'Whole systems',
  'preset.patterns': 'Single patterns',
  'preset.name.shop': 'Shop',
  'preset.name.images': 'Image workers',
  'preset.name.retries': 'Retries and dead letters',
  'preset.name.saga': 'Saga with refunds',
  'preset.name.twice': 'Charged twice',
  'preset.name.join': 'Join orders and payments',
  'preset.name.deadline': 'Pay in time',
  'preset.name.backoff': 'Retries with growing delays',
  'preset.name.tasks': 'Task queue',
  'preset.system.shop': 'Click payment and stop it. Orders pile up until you start it again, and none is lost.',
  'preset.system.images': 'The resizer can’t keep up. Click it, and add a second and then a third instance.',
  'preset.system.retries':
    'The mailer often fails, and gives up after three attempts. Press Compare to see where invoices get reordered.',
  'preset.system.saga':
    'Shipping refuses pianos, so the saga refunds them. Change the handler of shipping to refuse lamps too.',
  'preset.system.twice':
    'Kill payment and start it again, and an order lands in charged-twice. Then add “Ignore duplicates” to its handler, and try again.',
  'preset.system.join': 'Stop payment, and click matcher. Orders wait in its state until their payments arrive.',
  'preset.system.deadline':
    'Pianos go unpaid, so they are cancelled after five seconds. Stop payment for ten seconds, and see where late payments go.',
  'preset.system.backoff':
    'A failed webhook waits 1, 2 and then 4 seconds, while later ones pass. Once one has reached given-up, click there, and follow the latest through its four attempts.',
  'preset.kafka.tasks':
    'Three workers of a share group read one partition. Kill one at work, and see who finishes its photo.',
  'preset.kafka.cafe': 'Kill a barista, and watch the other one take over its partitions.',
  'preset.rabbitmq.cafe': 'Order a cake and have the cook reject it, to see where dead letters go.',
  'preset.rabbitmq.hello': 'Kill the receiver and send a message to see it wait in the queue.',
  'preset.rabbitmq.work': 'Kill the slow worker in the middle of a task, and see who finishes it.',
  'preset.rabbitmq.fanout': 'Send one message, and watch each subscriber get its own copy.',
  'preset.rabbitmq.routing': 'Send with the keys error, info and debug, and compare who gets each message.',
  'preset.rabbitmq.topics':
    'Try keys such as korea.seoul.rain. In a binding, * matches one word, and # matches any number of words.',
  'preset.rabbitmq.rpc': 'Send your name, and watch the reply come back through a temporary queue.',
  'preset.activemq.cafe': 'Order a tea and a cake, and watch the selectors decide who gets which.',
  'preset.inVhost':
    'The virtual host {vhost} already has {names}. You can open it as it is, or replace it with the preset, which deletes all of this and its messages.',
  'preset.inBroker':
    'You already have {names}. Replacing deletes all of this and its messages, including any RabbitMQ queues in the virtual host /.',
  'preset.answer.open': 'Open it as it is',
  'preset.answer.add': 'Add the preset to it',
  'preset.answer.replace': 'Delete and replace',
  'preset.opened': 'This virtual host is as you left it.',
}
