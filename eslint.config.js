// ESLint finds mistakes that the type checker does not see, and checks which folder may import which. Prettier checks
// the layout.
import { readFileSync, readdirSync } from 'node:fs'
import js from '@eslint/js'
import importX, { createNodeResolver } from 'eslint-plugin-import-x'
import globals from 'globals'
import layout from './scripts/lint/layout-rules.mjs'
import tagRules from './scripts/lint/tag-rules.mjs'

const OLDER_FILES = readFileSync(new URL('scripts/lint/older-files.txt', import.meta.url), 'utf8')
  .split(/\r?\n/)
  .filter((line) => line && !line.startsWith('#'))

/** The page's folders, lowest first. Each may import from itself and from the folders before it. */
const PAGE_LAYERS = [
  'formats',
  'i18n',
  'kit',
  'commands',
  'lab',
  'source',
  'state',
  'services',
  'work',
  'queues',
  'setups',
  'presets',
  'terminal',
  'views',
  'shell',
]

/** The package's folders, lowest first. The comment of each index.js says what its folder is for. */
const SDK_LAYERS = [
  'types',
  'clocks',
  'base',
  'records',
  'platform',
  'zip',
  'events',
  'broker',
  'net',
  'sasl',
  'kafka',
  'files',
  'delivery',
  'outbox',
  'remote',
  'waits',
  'cluster',
  'salvage',
  'tabs',
  'amqp',
  'jobs',
  'registry',
  'migrate',
  'kafkajs',
  'embed',
  'amqp-client',
  'tools',
  'node',
]
const KAFKA_LAYERS = ['common', 'admin', 'producer', 'consumer', 'share', 'table']

const TEST_SUITES = ['clients', 'docs', 'package', 'page', 'releases', 'rust', 'scripts'].map(
  (name) => `./tests/${name}`,
)

/** @param {string} root */
const entriesOf = (root) => readdirSync(new URL(root, import.meta.url), { withFileTypes: true })

/**
 * One rule for each folder in `root`: it imports only from the folders before it. Types in JSDoc are no imports.
 * @param {string} root
 * @param {string[]} layers
 * @param {string[]} [top] the files of `root` that are above all folders
 */
function ordered(root, layers, top = []) {
  const unlisted = entriesOf(root).find((entry) => entry.isDirectory() && !layers.includes(entry.name))
  if (unlisted) throw new Error(`Give ${root}/${unlisted.name} its place among the layers in eslint.config.js`)
  return layers
    .map((layer, at) => ({
      target: `${root}/${layer}`,
      from: [...layers.slice(at + 1), ...top].map((name) => `${root}/${name}`),
      // The page's views follow the broker switch in shell/broker.js.
      except: ['./broker.js'],
      message: `${layer}/ is below it (the layers in eslint.config.js)`,
    }))
    .filter(({ from }) => from.length > 0)
}

/**
 * In the package, a folder is also imported only through its index.js, and the files of `root` are above all folders.
 * @param {string} root
 * @param {string[]} layers
 * @param {string} [wrapper] the last layer, if it imports the files of `root`
 */
function layered(root, layers, wrapper) {
  const files = entriesOf(root).flatMap((entry) => (entry.isFile() ? entry.name : []))
  return ordered(root, layers, files).flatMap((order) => {
    const { target: folder, from: above } = order
    // Shims are bundled separately, so no index.js exports them.
    const except = ['./index.js', './shims']
    const entry = { target: above, from: folder, except, message: `import it from ${folder}/index.js` }
    return folder === `${root}/${wrapper}` ? [entry] : [entry, order]
  })
}

export default [
  { ignores: ['dist', 'dist-dev', 'dist-test', 'target', 'node_modules', 'test-results'] },
  { ignores: ['examples/**/{dist,.angular,.next}'] },
  js.configs.recommended,
  {
    languageOptions: {
      ecmaVersion: 2024,
      sourceType: 'module',
      globals: { ...globals.browser, ...globals.worker, ...globals.node },
    },
    plugins: { 'import-x': importX },
    // The default looks for a resolver called `node` beside package.json, and would run www/sdk/node/index.js.
    settings: { 'import-x/resolver-next': [createNodeResolver()] },
    rules: {
      'no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_', ignoreRestSiblings: true }],
      eqeqeq: ['error', 'always', { null: 'ignore' }],
      'import-x/no-cycle': 'error',
      'import-x/no-restricted-paths': [
        'error',
        {
          zones: [
            { target: './www/sdk', from: './www/js', message: 'the package knows nothing of the page' },
            ...layered('./www/sdk', SDK_LAYERS, 'node'),
            ...layered('./www/sdk/kafka', KAFKA_LAYERS),
            {
              target: './www/js',
              from: SDK_LAYERS.map((layer) => `./www/sdk/${layer}`),
              message: 'the page has only the bundles',
            },
            ...ordered('./www/js', PAGE_LAYERS),
            ...[...TEST_SUITES, './tests/support', './benches'].map((target) => ({
              target,
              from: TEST_SUITES.filter((suite) => suite !== target),
              message: 'helpers that several suites share belong in tests/support',
            })),
          ],
        },
      ],
    },
  },
  {
    ignores: [...OLDER_FILES, 'tests/releases/*/files/**'],
    plugins: { layout },
    rules: {
      'layout/comment-width': 'error',
      'layout/one-declaration-per-line': 'error',
      'layout/one-tag-per-line': 'error',
      'one-var': ['error', { initialized: 'never' }],
    },
  },
  {
    files: ['tests/**'],
    rules: {
      'no-restricted-syntax': [
        'error',
        {
          // Node takes a string in the second place for the assertion's message.
          selector:
            "CallExpression[callee.object.name='assert'][callee.property.name=/^(rejects|throws)$/]" +
            ":matches([arguments.length=1], [arguments.1.value=type(string)], [arguments.1.type='TemplateLiteral'])",
          message: 'accepts any error: pass a pattern or an object that describes the expected one',
        },
        ...tagRules,
      ],
    },
  },
  // Only Node's code may have newer syntax, such as `using`.
  { files: ['www/sdk/node/**'], languageOptions: { ecmaVersion: 2026 } },
  { files: ['examples/jest/**'], languageOptions: { globals: globals.jest } },
  {
    files: ['www/js/views/**', 'www/js/shell/**'],
    rules: {
      'no-restricted-syntax': [
        'error',
        {
          selector: "CallExpression[callee.property.name='get'][callee.object.property.name='topics']",
          message: 'may be of a leader that is down: store.sources.partitions(topic) tells what is true now',
        },
        {
          selector: "MemberExpression[property.name='controller'][object.property.name='model']",
          message: 'may have lost its majority: store.sources.quorum() tells what is true now',
        },
      ],
    },
  },
]
