// The server keeps the session in a cookie. The browser also keeps the user's name, so that the app opens offline.
const USER = 'todos-user'

export const currentUser = () => localStorage.getItem(USER)

export async function logIn(user) {
  const response = await fetch('/api/login', { method: 'POST', body: JSON.stringify({ user }) })
  if (!response.ok) throw new Error((await response.json()).message)
  localStorage.setItem(USER, user)
}

/** Lets the server have what is left, and deletes the user's data from this browser. */
export async function logOut({ cluster, outbox }) {
  try {
    await outbox.flush({ timeout: 3000 })
  } catch {
    if (!confirm('Some changes are not saved. Log out and discard them?')) return
  }
  localStorage.removeItem(USER)
  await cluster.destroy().finally(() => fetch('/api/logout', { method: 'POST' }))
}
