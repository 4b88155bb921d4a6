// The course's search, without a browser. The right results are model-labelled.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { OF_LESSONS, OF_PRESETS } from '../../../www/js/i18n/glossary/keywords.js'
import { setLanguage, t } from '../../../www/js/i18n/index.js'
import { LESSONS } from '../../../www/js/lab/course.js'
import { presetsOf } from '../../../www/js/presets/scenarios.js'
import { systemsOf } from '../../../www/js/presets/systems.js'
import { createSearch } from '../../../www/js/views/learn/search.js'
import { termsOf } from '../../../www/js/views/learn/words.js'
import { fromRoot } from '../../support/root.mjs'

const read = (path) => readFileSync(fromRoot(path), 'utf8')
const search = await createSearch(
  Object.fromEntries(LESSONS.map((id) => [id, JSON.parse(read(`www/lessons/${id}.json`))])),
)

/** The first three results. Only a lesson is named without its kind. */
const best = (question) =>
  search(question)
    .slice(0, 3)
    .map(({ kind, id }) => (kind === 'lesson' ? id : `${kind} ${id}`))

test('the usual words and questions find their answer among the first three', () => {
  for (const [wanted, questions] of Object.entries({
    decoupling: ['비동기', 'async', '미들웨어', 'Middleware', '느슨한 결합', '메시지 큐를 왜 쓰나요?'],
    'idle-consumer': ['topics and partitions', '부하 분산', '부하분산', '로드 밸런싱', 'load-balancing'],
    'which-one': ['kafka vs rabbitmq'],
    'queue-or-topic': ['topic vs queue'],
    idempotence: ['duplicates'],
    split: ['주키퍼', 'Can Kafka run without ZooKeeper?'],
    election: ['고가용성', '페일오버'],
    'min-isr': ['min.insync.replicas', 'NOT_ENOUGH_REPLICAS'],
    linger: ['배치 처리'],
    append: ['Why is Kafka so fast?', '카프카는 왜 빠른가요?'],
    'global-order': ['메시지 순서를 유지하려면', '순서 보존'],
    retention: ['How long does Kafka keep messages?', '메시지를 얼마나 보관하나요?'],
    'acks-1': ['데이터 손실'],
    'term scalability': ['확장성'],
    'term durability': ['영속성'],
    'term resilience': ['탄력성'],
    'term redundancy': ['과잉'],
    'term decoupling': ['비동조'],
    'term eventDriven': ['event-driven'],
    'term channel': ['How do channels and connections relate?'],
    'term largeMessage': ['How can I send large messages?'],
    'term sessionTimeout': ['session.timeout.ms'],
    'term purge': ['How do I purge a topic?', '토픽 비우기'],
    'preset deadline': ['request timeout'],
    'preset rpc': ['what if the server never replies'],
    'preset saga': ['saga', '사가 패턴'],
  }))
    for (const question of questions) assert.ok(best(question).includes(wanted), `${question}: ${best(question)}`)
  assert.equal(best('how do I keep messages in order')[0], 'global-order')
  assert.ok(search('what if the server never replies').some(({ id }) => id === 'deadline'))
})

test('an unfinished word and a typo find what the right word finds', () => {
  for (const [typed, meant] of [
    ['미들ㅇ', '미들웨어'],
    ['compacti', 'compaction'],
    ['rebalnce', 'rebalance'],
  ])
    assert.equal(best(typed)[0], best(meant)[0], typed)
})

test('forms, particles and the spelling of a config make no difference', () => {
  for (const [one, other] of [
    ['What are the consumers of partitions?', '컨슈머는 파티션을'],
    ['큐에서는 키가', 'queue key'],
    ['MAX_POLL_RECORDS', 'max.poll.records'],
    ['필요한가요? 어떻게 하나요?', ''],
  ])
    assert.deepEqual(termsOf(one), termsOf(other), one)
  assert.notDeepEqual(termsOf('프로그램'), termsOf('로그'))
})

test('signs, small words and unknown words find nothing', () => {
  for (const question of ['(.*', 'what is the', 'ㅇ', 'zzzzzz', '날씨', '😀'.repeat(100), `${'에서'.repeat(99)}밥`])
    assert.deepEqual(search(question), [], question)
})

test('each lesson has keywords, and each preset is found by its name in either language', async () => {
  assert.deepEqual(Object.keys(OF_LESSONS).sort(), LESSONS.toSorted())
  const presets = [systemsOf('kafka'), presetsOf('kafka'), presetsOf('rabbitmq')].flat().map(({ id }) => id)
  for (const id of Object.keys(OF_PRESETS)) assert.ok(presets.includes(id), id)
  for (const language of ['en', 'ko']) {
    await setLanguage(language)
    for (const id of presets) assert.ok(best(t(`preset.name.${id}`)).includes(`preset ${id}`), `${language} ${id}`)
  }
})

test('most questions from forums find a right lesson among the first three', (context) => {
  const rows = read('tests/page/lab/questions.tsv')
    .match(/^[^#\n].*/gm)
    .map((row) => row.split('\t'))
  for (const [column, language] of ['English', 'Korean'].entries()) {
    const answered = rows.filter(([right, ...asked]) => best(asked[column]).some((id) => right.split(' ').includes(id)))
    context.diagnostic(`${language}: ${answered.length} of ${rows.length}`)
    assert.ok(answered.length >= 26, language)
  }
})
