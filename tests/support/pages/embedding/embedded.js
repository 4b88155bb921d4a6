// Minimal use of the package, from any URL.

/**
 * @param {string} from the package's script
 * @param {object} [options]
 * @returns {Promise<any>} what became of it
 */
export async function use(from, options) {
  try {
    const { createCluster } = await import(from)
    const cluster = await createCluster({ name: 'embedded', ...options })
    globalThis.cluster = cluster
    const [{ baseOffset }] = await cluster
      .kafka()
      .producer()
      .send({ topic: 'orders', messages: [{ value: 'one' }] })
    return { role: cluster.role, offset: baseOffset }
  } catch (error) {
    return { name: error.name, message: error.message }
  }
}
