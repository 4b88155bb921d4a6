// These types must also work where React is not installed.
import { createCluster } from 'tabmq'
import { mountDevtools } from 'tabmq/devtools'
import 'tabmq/elements'

const cluster = await createCluster()
mountDevtools(cluster, { target: document.body, view: 'groups', lang: 'ko' }).unmount()
document.createElement('tabmq-cluster').cluster = cluster
// @ts-expect-error The cluster must be awaited.
mountDevtools(createCluster())
