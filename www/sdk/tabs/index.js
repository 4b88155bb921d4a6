// The cluster object that a program gets, and how tabs share one cluster: one owns the brokers, and the others join.
export { createCluster, joinCluster } from './cluster-tab.js'
