// Plays lessons in the Lab's worker.

/**
 * Each run's digest, by lesson. Fails if a lesson does not come out as written.
 * @param {{ ids: string[] }} options
 */
export async function digests({ ids }) {
  const { Engine } = await import(`${location.origin}/js/lab/engine.js`)
  const engine = new Engine()
  const found = {}
  for (const id of ids) {
    const outcomes = await engine.playLesson(await (await fetch(`/lessons/${id}.json`)).text())
    found[id] = outcomes.map(({ digest }) => digest)
  }
  return { found }
}
