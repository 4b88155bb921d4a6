// The server keeps the session in a cookie. The browser also keeps the user's name, so that the app opens offline.
const USER = 'todos-user'

export const currentUser = () => localStorage.getItem(USER)

export async function logIn(user) {
  const response = await fetch('/api/login', { method: 'POST', body: JSON.stringify({ user }) })
  if (!response.ok) throw new Error((await response.json()).message)
  localStorage.setItem(USER, user)
}

/** All tabs share the cookie. With X-User, the server keeps the session of someone who has logged in since. */
async function endSession(user) {
  const response = await fetch('/api/logout', { method: 'POST', headers: { 'x-user': user } }).catch(() => null)
  if (!response?.ok) throw new Error('The server has not ended your session. Log in and out again when it is back.')
}

/** Lets the server have what is left, and deletes the user's data from this browser. */
export async function logOut({ user, cluster, outbox }) {
  const flushError = await outbox.flush({ timeout: 3000 }).catch((error) => error)
  // A flush does not wait for the changes that are made meanwhile.
  const { waiting, failed } = outbox.getSnapshot()
  const isUnsaved = flushError || waiting > 0 || failed > 0
  if (isUnsaved && !confirm('Some changes are not saved. Log out and discard them?')) return
  if (currentUser() === user) localStorage.removeItem(USER)
  await cluster.destroy().finally(() => endSession(user))
}
