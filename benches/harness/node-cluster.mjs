// Lets the rows with the profile `test` run on older builds, too.
import { isOtherBuild, nodePackage, progress } from './job.mjs'

/**
 * Opens a cluster in Node. An older build, named by `--dist`, runs with its default profile instead of `test`.
 * @param {import('/sdk/index.js').ClusterOptions} options
 */
export async function openCluster(options) {
  const { createCluster } = await nodePackage()
  try {
    return await createCluster(options)
  } catch (error) {
    if (!isOtherBuild || options.profile !== 'test' || !error.message.includes('profile')) throw error
    progress('This build has no profile `test`, so the row has the default one.')
    return createCluster({ ...options, profile: undefined })
  }
}
