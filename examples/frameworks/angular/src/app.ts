import { Component, DestroyRef, afterNextRender, inject, signal } from '@angular/core'
import { withCluster } from '../../cluster.js'
import { openShop } from '../../shop.js'
import { List, type Shop } from './list'

@Component({
  selector: 'app-root',
  imports: [List],
  template: `
    @if (error(); as error) {
      <p role="alert">{{ error.message }}</p>
    } @else if (shop(); as shop) {
      <app-list [shop]="shop" />
    } @else {
      <p>Loading…</p>
    }
    <pre role="log">{{ log() }}</pre>
  `,
})
export class App {
  readonly shop = signal<Shop | undefined>(undefined)
  readonly error = signal<Error | undefined>(undefined)
  readonly log = signal('')

  constructor() {
    const destroyRef = inject(DestroyRef)
    const onMessage = (text: string) => this.log.update((earlier) => `${earlier}${text}\n`)
    afterNextRender(() => {
      const stop = withCluster(
        async (cluster, signal) => this.shop.set(await openShop(cluster, signal, onMessage)),
        (error) => this.error.set(error),
      )
      destroyRef.onDestroy(stop)
    })
  }
}
