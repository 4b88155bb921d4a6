import { Component, effect, input, signal } from '@angular/core'
import type { Table, TableSnapshot } from 'tabmq'

interface Item {
  isBought: boolean
}

export interface Shop {
  items: Table<Item>
  add(name: string): Promise<unknown>
  put(name: string, item: Item): Promise<unknown>
  remove(name: string): Promise<unknown>
}

@Component({
  selector: 'app-list',
  template: `
    @if (list()?.error; as error) {
      <p role="alert">{{ error.message }}</p>
    } @else if (list()?.isReady) {
      <form #form (submit)="$event.preventDefault(); shop().add(name.value); form.reset()">
        <input #name aria-label="Item" required /> <button>Add</button>
      </form>
      <ul>
        @for (row of list()?.rows; track row[0]) {
          @let name = row[0];
          @let isBought = row[1].isBought;
          <li>
            <label>
              <input type="checkbox" [checked]="isBought" (change)="shop().put(name, { isBought: !isBought })" />
              {{ name }}
            </label>
            <button (click)="shop().remove(name)">Remove</button>
          </li>
        }
      </ul>
    } @else {
      <p>Loading…</p>
    }
  `,
})
export class List {
  readonly shop = input.required<Shop>()
  readonly list = signal<TableSnapshot<Item> | undefined>(undefined)

  constructor() {
    effect((onCleanup) => onCleanup(this.shop().items.subscribe(this.list.set)))
  }
}
