// ESLint finds mistakes that the type checker does not see, and checks which folder may import which. Prettier checks the layout.
import { readdirSync } from 'node:fs'
import js from '@eslint/js'
import importX, { createNodeResolver } from 'eslint-plugin-import-x'
import globals from 'globals'

/** The page's folders, lowest first. Each may import from itself and from the folders before it. */
const PAGE_LAYERS = ['formats', 'i18n', 'kit', 'commands', 'lab', 'source', 'state', 'work', 'queues', 'views', 'shell']

// shell/broker.js is an exception, because views follow the broker switch.
const upwards = PAGE_LAYERS.flatMap((layer, at) => {
  const above = PAGE_LAYERS.slice(at + 1).map((name) => `./www/js/${name}`)
  return above.length === 0
    ? []
    : [
        {
          target: `./www/js/${layer}`,
          from: above,
          except: ['./broker.js'],
          message: `${layer}/ is below it (PAGE_LAYERS in eslint.config.js)`,
        },
      ]
})

/** The package's folders, lowest first. The comment of each index.js says what its folder is for. */
const SDK_LAYERS = [
  'types',
  'base',
  'platform',
  'zip',
  'events',
  'broker',
  'net',
  'sasl',
  'kafka',
  'files',
  'outbox',
  'remote',
  'cluster',
  'salvage',
  'tabs',
  'amqp',
  'jobs',
  'registry',
  'migrate',
  'kafkajs',
  'embed',
  'node',
]
const KAFKA_LAYERS = ['common', 'admin', 'producer', 'consumer', 'share']

/**
 * The rules for the folders in `root`: each imports only from those before it, and only their index.js. The files of
 * `root` itself are above all of them. Types in JSDoc are no imports, and name the file that defines them.
 * @param {string} root @param {string[]} layers @param {string} [wrapper] the last layer, if it imports the files of `root`
 */
function layered(root, layers, wrapper) {
  const entries = readdirSync(new URL(root, import.meta.url), { withFileTypes: true })
  const unlisted = entries.find((entry) => entry.isDirectory() && !layers.includes(entry.name))
  if (unlisted) throw new Error(`Give ${root}/${unlisted.name} its place among the layers in eslint.config.js`)
  const files = entries.filter((entry) => entry.isFile()).map(({ name }) => name)
  const paths = (/** @type {string[]} */ names) => names.map((name) => `${root}/${name}`)
  return layers.flatMap((layer, at) => {
    const folder = `${root}/${layer}`
    const above = paths([...layers.slice(at + 1), ...files])
    // Shims are bundled separately, so no index.js exports them.
    const except = ['./index.js', './shims']
    const entry = { target: above, from: folder, except, message: `import it from ${layer}/index.js` }
    const order = {
      target: folder,
      from: above,
      except: ['./broker.js'],
      message: `${layer}/ is below it (the layers in eslint.config.js)`,
    }
    return layer === wrapper ? [entry] : [entry, order]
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
            ...upwards,
          ],
        },
      ],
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
      ],
    },
  },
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
