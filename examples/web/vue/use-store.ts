import type { ReadableStore } from "plexo";
import { onScopeDispose, type Ref, shallowRef } from "vue";

export function useStore<T>(store: ReadableStore<T>): Readonly<Ref<T>> {
  const snapshot = shallowRef(store.getSnapshot());
  onScopeDispose(store.subscribe((value) => (snapshot.value = value)));
  return snapshot;
}
