export default {
  'learn.chapter.rabbitmq': 'RabbitMQ: 익스체인지와 큐',
  'learn.routing.title': '익스체인지가 메시지마다 갈 큐를 정합니다',
  'learn.routing.text':
    '프로그램은 메시지에 라우팅 키를 붙여 보내고, 어느 큐가 받을지는 바인딩이 정합니다. direct 익스체인지는 같은 키를, topic 익스체인지는 패턴을 찾고, fanout 익스체인지는 모든 큐에 한 부씩 줍니다.',
  'learn.deliveries.title': '큐는 워커가 ack할 때까지 메시지를 보관합니다',
  'learn.deliveries.text':
    '큐는 메시지마다 워커 하나에 밀어 줍니다. 그 워커가 도중에 죽으면 다른 워커가 받습니다. 프리페치로 워커가 들고 있을 메시지 수를 제한하면 느린 워커는 그만큼 적게 받습니다.',
  'learn.retries.title': '실패한 메시지는 기다렸다가 돌아올 수 있습니다',
  'learn.retries.text':
    '거부되거나 만료된 메시지를 데드 레터라고 하며, 큐는 이를 다른 익스체인지로 넘길 수 있습니다. 여기에 TTL을 건 큐를 하나 더 두면 잠시 쉬었다가 다시 시도하게 됩니다.',
  'learn.confirms.title': '서버가 메시지를 받았는지는 발행 확인으로만 알 수 있습니다',
  'learn.confirms.text':
    '기본 설정에서는 메시지를 보내도 서버가 답하지 않습니다. 하나도 잃으면 안 되는 프로그램은 발행 확인을 켜고, 영속 메시지로 보내고, 확인받지 못한 것은 다시 보냅니다.',
  'learn.logOrQueue.title': '이벤트에는 로그, 작업에는 큐',
  'learn.logOrQueue.text':
    '같은 티켓을 카프카와 RabbitMQ에 나란히 흘려 봅니다. 로그는 나중에 올 프로그램을 위해서도 티켓을 순서대로 남겨 둡니다. 큐는 워커가 몇이든 고루 나눠 주고, 끝난 티켓은 지웁니다.',
}
