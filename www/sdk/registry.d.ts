/**
 * A schema registry with Confluent's API. Start with {@link openRegistry}. `tabmq/registry/inline` has the same
 * exports.
 * @module tabmq/registry
 */
import type { Cluster, RemoteKafka } from './index.js'

export interface RegistryOptions {
  /**
   * Time limit of a request in ms; default 15000. After that, the answer has the status 500 and the `error_code` 50002,
   * and a change may or may not have been stored. If a change waits behind others, its time starts again as each is
   * stored.
   */
  timeout?: number
  /** Where schemas_bg.wasm is, if not beside the package's script. */
  wasmUrl?: string | URL
}

export interface Registry extends AsyncDisposable {
  /**
   * Like the global `fetch`, but without a network. It takes a path such as `/subjects`, or a URL, whose origin it
   * ignores. If the brokers are unavailable or the registry is closed, the answer has the status 500.
   */
  readonly fetch: (input: string | URL | Request, init?: RequestInit) => Promise<Response>
  /** Closes the connections to the brokers. The schemas stay. Closing the cluster does this too. */
  close(): Promise<void>
}

/**
 * Opens the registry of a cluster. All tabs, workers and ports share its schemas, which are in the topic `_schemas`.
 * The first change creates that topic.
 *
 * ```js
 * const registry = await openRegistry(cluster)
 * const body = JSON.stringify({ schema: '"string"' })
 * const response = await registry.fetch('/subjects/orders-value/versions', { method: 'POST', body })
 * const { id } = await response.json()
 * ```
 * @param cluster The result of `createCluster`, `joinCluster`, `clientOf` or `connectKafka`. Make no changes on a
 * cluster where another product's registry is running, because it could give out the same ids.
 */
export function openRegistry(
  cluster: Pick<Cluster, 'kafka'> | RemoteKafka,
  options?: RegistryOptions,
): Promise<Registry>
