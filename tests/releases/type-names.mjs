// The names in the package's types: `Admin.createTopics(0).topics` is a field of the first argument,
// `Admin.listGroups().groups` one of the result, and `ClusterOptions.profile = lab` a value.
import { existsSync, readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { parsers } from 'prettier/plugins/typescript'

/** The most declared types that a name leads through. */
const DEPTH_MAX = 3

/**
 * @param {string} root
 * @returns {Promise<import('./names.mjs').Names>}
 */
export async function typeNames(root) {
  const declarations = new Map()
  const exported = []
  // Up to 0.4.0, index.d.ts had these declarations.
  const folder = join(root, 'www/sdk/types')
  const parts = existsSync(folder) ? readdirSync(folder).map((name) => `types/${name}`) : []
  for (const file of ['index.d.ts', ...parts, 'events.d.ts', 'amqp.d.ts', 'jobs.d.ts', 'registry.d.ts', 'devtools.d.ts']
    .map((name) => join(root, 'www/sdk', name))
    .filter(existsSync)) {
    const { body } = await parsers.typescript.parse(
      readFileSync(file, 'utf8'),
      /** @type {never} */ ({ filepath: file }),
    )
    for (const statement of body) {
      const declared = statement.declaration ?? statement
      for (const node of declared.declarations ?? (declared.id ? [declared] : [])) {
        declarations.set(node.id.name, node)
        if (statement.declaration) exported.push(node)
      }
    }
  }
  const own = []
  const reachable = []

  /**
   * @param {string} path
   * @param {number} depth the number of declared types that the path has led through
   */
  const visit = (node, path, depth) => {
    if (!node || depth > DEPTH_MAX) return
    const add = (/** @type {string} */ name) => (depth === 0 ? own : reachable).push(`type ${name}`)
    const key = node.type === 'TSMappedType' ? undefined : (node.key?.name ?? node.key?.value)
    if (key !== undefined) add((path = `${path}.${key}`))
    if (typeof node.literal?.value === 'string') add(`${path} = ${node.literal.value}`)
    const named = (node.typeName ?? node.expression)?.name ?? node.superClass?.name
    visit(declarations.get(named), path, depth + 1)
    node.params?.forEach((parameter, at) => visit(parameter, `${path}(${at})`, depth))
    visit(node.returnType, `${path}()`, depth)
    // The second argument of these has names of fields, not values.
    const typeArguments = node.typeArguments?.params.slice(0, ['Omit', 'Pick'].includes(named) ? 1 : undefined)
    const { id, typeAnnotation, body, members, types, elementType, objectType, extends: bases, value } = node
    const parts = [
      id?.typeAnnotation,
      typeAnnotation,
      body,
      members,
      types,
      elementType,
      objectType,
      bases,
      value,
      typeArguments,
    ]
    for (const part of parts.flat()) visit(part, path, depth)
  }
  for (const node of exported) {
    own.push(`type ${node.id.name}`)
    visit(node, node.id.name, 0)
  }
  return { own, reachable }
}
