export default {
  'demo.title': '지금 일어나는 일',
  'demo.starting': '토픽, 프로듀서, 멤버가 둘인 컨슈머 그룹을 만드는 중…',
  'demo.sentence':
    '프로듀서가 {topic} 토픽에 초당 주문 {perSecond}개를 씁니다. 토픽에는 파티션(partition)이 세 개 있고, 파티션마다 브로커 세 개에 복제됩니다. 컨슈머 그룹(consumer group) {group}에서 주문을 읽습니다: {written}개 씀, {read}개 읽음.',
  'demo.count': '{value}',
  'demo.try': '리더가 갑자기 중단되면 어떻게 될까요? 이 버튼은 작업 중인 워커를 실제로 종료합니다.',
  'demo.kill': '{place}의 리더(브로커 {id}) 강제 종료',
  'demo.noLeader': '{place}에 지금 리더가 없음',
  'demo.waiting': '{place} 파티션의 리더(브로커 {killed})가 중단되었습니다. 컨트롤러는 하트비트가 끊겨야 알아챕니다.',
  'demo.delay': '{took} 동안 응답(ack)을 받은 주문이 없습니다.',
  'demo.election':
    '브로커 {killed} 중단. {after} 뒤에 컨트롤러가 {place} 파티션의 새 리더를 선출했습니다: 브로커 {leader}(에포크 {epoch}).',
  'demo.restart': '브로커 {id} 다시 시작',
  'demo.stop': '데모 중지',
  'demo.start': '데모 시작',
  'demo.stopped': '데모를 시작하면 {topic} 토픽에 주문을 쓰고 컨슈머 그룹으로 읽습니다.',
  'live.title': '레코드의 흐름',
  'live.hint':
    '클라이언트를 누르면 중지하거나 늦추거나 강제 종료할 수 있습니다. 레코드나 레인 이름을 누르면 레코드를 추적합니다. 점은 방금 일어난 일의 일부를 느리게 다시 보여 줍니다.',
  'live.down': '중단된 브로커의 레인은 마지막으로 확인된 상태입니다.',
  'live.capped': '파티션 {count}개 중 {from}~{to}번만 그립니다. 장부는 모두 셉니다.',
  'live.from': '시작 파티션',
  'live.legend': '레코드, 숫자는 끝자리만 쓴',
  'live.slowed': '늦춤',
  'live.foreign': '다른 클라이언트',
  'live.notOurs':
    '이 클라이언트는 다른 탭, 프로그램, 코드 화면 등 다른 곳에서 실행됩니다. 여기서는 제어할 수 없습니다.',
  'live.byHand': '이 프로듀서는 요청할 때만 보내므로 중지할 것이 없습니다.',
  'live.do.start': '다시 시작',
  'live.do.stop': '중지',
  'live.do.crash': '강제 종료',
  'live.do.slow': '늦추기',
  'live.do.fast': '원래 속도로',
  'live.producerHint':
    '중지하는 프로듀서는 응답(ack)을 기다립니다. 강제 종료된 프로듀서는 마지막 레코드가 어떻게 되었는지 알지 못합니다.',
  'live.memberHint':
    '중지하는 멤버는 바로 그룹을 떠납니다. 강제 종료되면 그룹은 세션 타임아웃을 기다리고, 커밋되지 않은 레코드는 다시 전달됩니다.',
  'live.ledger': '{topic}의 장부',
  'live.ledger.inDoubt':
    '아직 판정할 수 없습니다. 파티션 {count}개에 리더가 없거나 새 리더의 로그를 아직 확인하지 못했습니다.',
  'live.ledger.unchecked': '유실은 발견되지 않았지만 응답(ack)을 받은 레코드 {count}개는 확인하지 못했습니다.',
  'live.ledger.limits':
    '페이지를 연 {since} 이후 이 탭의 데모, 생성기, 입력 양식, 멤버만 셉니다. 다른 탭과 프로그램, 코드 화면, 트랜잭션, acks=0으로 보낸 레코드의 행방은 알지 못합니다. 보존 정책과 컴팩션에 따른 삭제는 유실이 아닙니다. 한 번 센 유실은 언클린 선출로 레코드가 돌아와도 그대로 남습니다.',
  'live.trace': '클러스터에서 거친 경로',
  'live.trace.of': '{place} 오프셋 {offset}의 경로',
  'live.trace.open': '키와 값 보기',
  'live.trace.after': '+{ms}밀리초',
  'live.trace.nothing':
    '이 오프셋에 대해 알려진 것이 없습니다. 페이지는 최근 보고만 보관하며, 페이지를 열기 전의 보고는 없습니다.',
  'live.trace.noSend': '전송과 응답(ack)은 이 탭의 프로듀서가 최근에 응답을 받은 경우에만 알 수 있습니다.',
  'live.trace.reused':
    '리더들이 이 오프셋을 서로 다른 레코드에 주었습니다. 목록에는 그 레코드들의 단계가 모두 있습니다.',
  'live.trace.limits':
    '브로커는 약 16밀리초마다 보고하므로 브로커의 단계는 표시된 것보다 일찍 일어났을 수 있습니다. 정확한 시각, 각 프레임, 저장소 쓰기, 원인은 {lab}에서만 볼 수 있습니다.',
  'live.step.sent': '프로듀서 {who}: 레코드를 보냅니다.',
  'live.step.appended': '리더 {who}: 로그에 추가했습니다.',
  'live.step.copied': '팔로워 {who}: 복제했습니다.',
  'live.step.watermark': '리더 {who}: 하이 워터마크가 이 레코드를 지났습니다.',
  'live.step.acked': '프로듀서 {who}: 전송에 대한 응답(ack)을 모두 받았습니다.',
  'live.step.delivered': '{group}의 멤버 {who}: 레코드를 받습니다.',
  'live.step.committed': '그룹 {who}: 오프셋 {to} 커밋을 마쳤습니다.',
  'live.step.truncated': '브로커 {who}: 로그에서 잘라 냈습니다.',
  'live.step.lost': '{who}에서 응답(ack)을 받은 레코드가 새 리더의 로그에 없습니다.',
  'demo.kept': '응답(ack)을 받은 주문은 하나도 사라지지 않았습니다.',
  'demo.lost': '응답(ack)을 받은 주문 {count}개가 사라졌습니다.',
  'demo.lessons': '짧은 수업으로 이유 알아보기',
}
