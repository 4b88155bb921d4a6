// What Logins.java prints where the only user is app: with ActiveMQ (compare.mjs), and with tabmq (logins.test.mjs).
export const USERS = { app: 'app-secret' }
export const PRINTED = `JMSSecurityException: User name [app] or password is invalid.
JMSSecurityException: User name [guest] or password is invalid.
JMSSecurityException: User name [null] or password is invalid.
hello
`
