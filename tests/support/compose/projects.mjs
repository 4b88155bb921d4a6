// Projects with Compose's rarer features, and what `docker compose config` makes of them. `make compare` checks that.
import { join } from 'node:path'
import { folderWith } from '../storage/folders.mjs'

const k = (keys = '', tag = '') => `services:\n  k: ${tag} { image: i, ${keys} }\n`
const a = (value, keys = '', tag = '') => k(`environment: { A: ${value} }, ${keys}`, tag)
const MAIN = 'compose.yaml'
const OVER = 'compose.override.yaml'
const BASE = a(1, 'ports: ["1:2"], command: [x]')
const NAMED = a('$COMPOSE_PROJECT_NAME')
const PARENT = '  p: { image: i, ports: ["5:6"] }\n'

/**
 * The files, the services as `summary` shows them, and the variables of the process.
 * @type {[Record<string, string>, string, object?][]}
 */
export const PROJECTS = [
  [
    { [MAIN]: a(1), 'b.yml': a(2), [OVER]: a(3), '.env': `COMPOSE_FILE=${MAIN},b.yml\nCOMPOSE_PATH_SEPARATOR=,` },
    'k A=2',
  ],
  [{ 'd/b.yml': a('$V$W'), '.env': 'COMPOSE_FILE=d/b.yml\nV=1', 'd/.env': 'V=2\nW=3' }, 'k A=13'],
  [{ [MAIN]: a(1), 'b.yml': a(2) }, 'k A=2', { COMPOSE_FILE: 'b.yml' }],
  [{ [MAIN]: a('"${V:-1}"'), '.env': 'V=2' }, 'k A=1', { COMPOSE_DISABLE_ENV_FILE: 'true' }],
  [{ [MAIN]: a(1), 'docker-compose.override.yml': a(2) }, 'k A=2'],
  [{ 'docker-compose.yml': a(1), 'docker-compose.override.yml': a(2), [OVER]: a(3) }, 'k A=3'],
  [{ 'docker-compose.yml': a(1), 'docker-compose.yaml': a(2) }, 'k A=1'],
  [{ [MAIN]: `${BASE}---\n${a(2, 'ports: ["3:4"]')}` }, 'k A=2 1:2 3:4 [x]'],
  [{ [MAIN]: 'networks:\n  n: {}', [OVER]: a(1) }, 'k A=1'],
  [{ [MAIN]: a(1), [OVER]: 'version: "3"\nx-a: { image: i }' }, 'k A=1'],
  [{ [MAIN]: BASE, [OVER]: a(2, '', '!override') }, 'k A=2'],
  [{ [MAIN]: BASE + PARENT, [OVER]: 'services:\n  k: !reset null' }, 'p 5:6'],
  [{ [MAIN]: BASE, [OVER]: `services: !override\n${PARENT}` }, 'p 5:6'],
  [{ [MAIN]: BASE, [OVER]: k('ports: !reset [], environment: !override [B=2], command: null') }, 'k B=2'],
  [{ [MAIN]: BASE, [OVER]: k('environment: { A: !reset x }, command: [y]') }, 'k 1:2 [y]'],
  [{ [MAIN]: BASE, [OVER]: `x-p: &p !override ["3:4"]\n${k('ports: *p')}` }, 'k A=1 3:4 [x]'],
  [{ [MAIN]: BASE, [OVER]: `x-p: &p { ports: !override ["3:4"] }\n${k('<<: *p')}` }, 'k A=1 3:4 [x]'],
  [{ [MAIN]: `x-p: &p { ports: ["1:2"] }\n${k('ports: !override ["3:4"], <<: *p')}` }, 'k 3:4'],
  [{ [MAIN]: k('ports: [!reset "1:2", "3:4"]') }, 'k 3:4'],
  [{ [MAIN]: BASE, [OVER]: k('extends: p, ports: !override ["3:4"]') + PARENT }, 'k A=1 3:4 [x]; p 5:6'],
  [{ [MAIN]: k('extends: p, ports: !reset []') + PARENT }, 'k; p 5:6'],
  [{ [MAIN]: k('extends: { file: b.yml, service: k }'), 'b.yml': `${BASE}---\n${a(2)}` }, 'k A=2 1:2 [x]'],
  [{ [MAIN]: 'include: [d/b.yml]', 'd/b.yml': `${BASE}---\n${a('$V')}`, 'd/.env': 'V=2' }, 'k A=2 1:2 [x]'],
  [{ [MAIN]: 'include: [{ path: [b.yml, c.yml], env_file: e }]', 'b.yml': a(1), 'c.yml': a('$V'), e: 'V=2' }, 'k A=2'],
  [{ [MAIN]: 'include: [b.yml]', 'b.yml': BASE, [OVER]: a(2) }, 'k A=2 1:2 [x]'],
  [
    {
      [MAIN]: 'include: [d/b.yml]',
      'd/b.yml': k('environment: [A, B]'),
      'd/.env': 'A=1\nB=2\nC=3',
      [OVER]: k('environment: [B=4, C]'),
    },
    'k A=1 B=4',
  ],
  [{ [MAIN]: 'include: [b.yml]', 'b.yml': k('env_file: e'), e: 'A=$V', '.env': 'V=1' }, 'k A=1'],
  [{ [MAIN]: NAMED }, 'k A=myshop'],
  [{ [MAIN]: `name: a\n${NAMED}`, [OVER]: 'name: ${V:-b}' }, 'k A=b'],
  [{ [MAIN]: `name: a\n${NAMED}`, '.env': 'COMPOSE_PROJECT_NAME=c' }, 'k A=c'],
  [
    { [MAIN]: a('10_000, B: 0x10, C: 010, D: +5, E: "010", F: !!str 010, G: 08') },
    'k A=10000 B=16 C=8 D=5 E=010 F=010 G=8',
  ],
  [
    { [MAIN]: a('1.50, B: 1e3, C: 6.048e8, D: True, E: yes, F: -1, G: 1.2.3') },
    'k A=1.5 B=1000 C=6.048e+08 D=true E=yes F=-1 G=1.2.3',
  ],
  [{ [MAIN]: a('9223372036854775807, B: ~, C: "", D: Null') }, 'k A=9223372036854775807 C='],
  [{ [MAIN]: k('env_file: e, environment: [A, B]'), e: 'A=1\nB=2\nC=3' }, 'k B=4 C=3', { B: '4' }],
  [{ [MAIN]: a(1, 'env_file: e'), e: 'B=$A' }, 'k A=1 B=1'],
  [{ [MAIN]: k('env_file: [e, f]'), e: 'A=1\nB=$A', f: 'C=$A' }, 'k A=1 B=2 C=2', { A: '2' }],
  [{ [MAIN]: k('env_file: e'), [OVER]: k('env_file: f'), e: 'A=1\nB=1', f: 'B=2' }, 'k A=1 B=2'],
  [{ [MAIN]: k('env_file: [{ path: e, required: False }], environment: ["$V=1", B=a=b]') }, 'k A=1 B=a=b', { V: 'A' }],
  [{ [MAIN]: k('env_file: e'), e: '\ufeffA=1\r\nB="a\\tb" # c\r\nC=a#b\r\nD= # c\r\n' }, 'k A=1 B=a\tb C=a#b D=# c'],
  [{ [MAIN]: BASE, [OVER]: k('environment: [A], ports: ["1:2"]') }, 'k 1:2 [x]'],
  [
    { [MAIN]: k('ports: ["127.0.0.1:1-2:3-4", "[::1]:5:6", 7, "8:9/udp", 22:22]') },
    'k 0:7 127.0.0.1:1:3 127.0.0.1:2:4 22:22 ::1:5:6',
  ],
  [{ [MAIN]: k('ports: [{ target: 9_092, published: "${V:-1}", host_ip: 127.0.0.1 }]') }, 'k 127.0.0.1:1:9092'],
  [{ [MAIN]: k(String.raw`command: 'x "a\"b\.c" d\ e "" && y'`) }, 'k [x,a"b.c,d e,]'],
  [{ [MAIN]: k('entrypoint: x a, command: b 2>c') }, 'k [x,a,b]'],
  [{ [MAIN]: k('deploy: { replicas: "${V:-2}" }'), [OVER]: k('deploy: { mode: replicated }') }, 'k ×2'],
]

/**
 * @param {import('node:test').TestContext} t
 * @param {Record<string, string>} files
 */
export function projectWith(t, files) {
  const inFolder = Object.entries(files).map(([name, text]) => [`My.Shop/${name}`, text])
  return join(folderWith(t, Object.fromEntries(inFolder)), 'My.Shop')
}

/** @param {{ name: string, env: string[][], ports: unknown[][], words: string[], replicas: number }[]} services */
export const summary = (services) =>
  services
    .map(({ name, env, ports, words, replicas }) =>
      [
        name,
        ...env.map((pair) => pair.join('=')).sort(),
        ...new Set(ports.map((parts) => parts.filter((part) => part !== '').join(':')).sort()),
        ...(words.length > 0 ? [`[${words}]`] : []),
        ...(replicas === 1 ? [] : [`×${replicas}`]),
      ].join(' '),
    )
    .sort()
    .join('; ')

/** A Kafka service. */
export const kafka = (environment = {}, more = {}) => ({ image: 'apache/kafka:4.1.0', environment, ...more })
