// ESLint finds mistakes that the type checker does not see, and checks which folder may import which. Prettier checks the layout.
import js from '@eslint/js'
import importX from 'eslint-plugin-import-x'
import globals from 'globals'

/** The page's folders, lowest first. Each may import from itself and from the folders before it. */
const PAGE_LAYERS = ['formats', 'i18n', 'kit', 'commands', 'lab', 'source', 'state', 'work', 'views', 'shell']

const upwards = PAGE_LAYERS.flatMap((layer, at) => {
  const above = PAGE_LAYERS.slice(at + 1).map((name) => `./www/js/${name}`)
  return above.length === 0
    ? []
    : [{ target: `./www/js/${layer}`, from: above, message: `${layer}/ is below it (PAGE_LAYERS in eslint.config.js)` }]
})

export default [
  { ignores: ['dist', 'dist-dev', 'dist-test', 'target', 'node_modules', 'test-results'] },
  js.configs.recommended,
  {
    languageOptions: {
      ecmaVersion: 2024,
      sourceType: 'module',
      globals: { ...globals.browser, ...globals.worker, ...globals.node },
    },
    plugins: { 'import-x': importX },
    rules: {
      'no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_', ignoreRestSiblings: true }],
      eqeqeq: ['error', 'always', { null: 'ignore' }],
      'import-x/no-cycle': 'error',
      'import-x/no-restricted-paths': [
        'error',
        {
          zones: [
            { target: './www/sdk', from: './www/js', message: 'the package knows nothing of the page' },
            ...upwards,
          ],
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
